/** The exports of the indexes feature for the gateway's protocol layers. */
export { unpinIndexCursor } from './index-cursor.ts';
export type { IndexPage } from './index-page.ts';
