/** What apps use of the API of sinks. */
export { refusalOfOwner } from './feed-access.ts';
export { SinkWorker } from './sink-worker.ts';
