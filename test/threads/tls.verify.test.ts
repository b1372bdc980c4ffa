/** TLS and client certificates, with several gateway threads. */
import { repeatWithThreads } from '../support/gateway-threads.ts';

await repeatWithThreads('test/access/tls.test.ts');
