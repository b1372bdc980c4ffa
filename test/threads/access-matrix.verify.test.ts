/** Every operation for every role, with several gateway threads. */
import { repeatWithThreads } from '../support/gateway-threads.ts';

await repeatWithThreads('apps/gateway/test/access/matrix.test.ts');
