/** A standby and its automated failover, with several gateway threads. */
import { repeatWithThreads } from '../support/gateway-threads.ts';

await repeatWithThreads('test/regions/failover/failover.sampled.test.ts');
