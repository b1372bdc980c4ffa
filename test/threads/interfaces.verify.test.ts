/** All client interface suites against a real cluster, with four gateway threads. */
import { repeatWithThreads } from '../support/gateway-threads.ts';

await repeatWithThreads('test/e2e/interfaces-of-nodes.verify.test.ts');
