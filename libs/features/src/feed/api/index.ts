/** The exports of the sinks API for apps. */
export { refusalOfOwner } from './feed-access.ts';
export { SinkWorker } from './sink-worker.ts';
