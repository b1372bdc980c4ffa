/** Every case of every operation in every protocol, with several gateway threads. */
import { repeatWithThreads } from '../support/gateway-threads.ts';

await repeatWithThreads('apps/gateway/test/conformance/conformance.test.ts');
