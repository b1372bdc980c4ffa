/** All client interface suites against a real cluster, with several gateway threads. */
import { repeatWithThreads } from '../support/gateway-threads.ts';

await repeatWithThreads('test/interfaces/interfaces-of-nodes.verify.test.ts');
