/** What `load.ts` loads at first use. The rest of the client imports only types from these files. */
export { lead, observeLeaders, readLeader } from './leadership.ts';
export { once } from './once.ts';
export {
  addJob,
  countJobs,
  discardDeadJob,
  getJob,
  listDeadJobs,
  removeJob,
  retryDeadJob,
} from './queue/jobs.ts';
export { QueueWorker } from './queue/worker.ts';
export { transact } from './transact.ts';
