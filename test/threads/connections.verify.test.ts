/** The limits of connections, with several gateway threads. */
import { repeatWithThreads } from '../support/gateway-threads.ts';

await repeatWithThreads('test/interfaces/connections.verify.test.ts');
