/** The short chaos run, with several gateway threads. */
import { repeatWithThreads } from '../support/gateway-threads.ts';

await repeatWithThreads('test/chaos/short.verify.test.ts');
