/** Live views through kills and cut connections, with several gateway threads. */
import { repeatWithThreads } from '../support/gateway-threads.ts';

await repeatWithThreads('test/data/changes/live-views.verify.test.ts');
