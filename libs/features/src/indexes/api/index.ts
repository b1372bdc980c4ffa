/** The parts of indexes that the gateway's edges use. */
export { presentIndexCursor } from './index-cursor.ts';
export type { IndexPage } from './index-page.ts';
