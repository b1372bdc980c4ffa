/** Transactions, elections, scheduled jobs and queues of the TypeScript client, on one real node. */
import { useClients } from './clients.ts';
import { testContention } from './contention.ts';
import { testElections } from './elections.ts';
import { testNestJobs } from './nest-jobs.ts';
import { testNestThrottler } from './nest-throttler.ts';
import { testOnce } from './once.ts';
import { testQueueBacklog } from './queue-backlog.ts';
import { testQueueGauges } from './queue-gauges.ts';
import { testQueueIds } from './queue-ids.ts';
import { testQueues } from './queues.ts';
import { testTransact } from './transact.ts';

const clients = useClients();

describe('transact', () => testTransact(clients));
describe('contention', () => testContention(clients));
describe('elect', () => testElections(clients));
describe('once', () => testOnce(clients));
describe('queue', () => testQueues(clients));
describe('the ids of jobs', () => testQueueIds(clients));
describe('the backlog of a queue', () => testQueueBacklog(clients));
describe('the gauges of queues', () => testQueueGauges(clients));
describe('jobs in NestJS', () => testNestJobs(clients));
describe('the storage for @nestjs/throttler', () => testNestThrottler(clients));
