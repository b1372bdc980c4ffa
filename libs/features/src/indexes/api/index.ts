/** What the gateway's edges use of indexes. */
export { presentIndexCursor } from './index-cursor.ts';
export type { IndexPage } from './index-page.ts';
