/** What `load.ts` loads at first use. The rest of the client imports only types from these files. */
export { lead, observeLeaders, readLeader } from './leadership.ts';
export { once } from './once.ts';
export {
  addJob,
  discardDeadJob,
  getJob,
  listDeadJobs,
  removeJob,
  retryDeadJob,
} from './queue/jobs.ts';
export { countJobs, readStats } from './queue/stats.ts';
export { QueueWorker } from './queue/worker.ts';
export { transact } from './transact.ts';
