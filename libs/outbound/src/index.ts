/** outbound: connections to other programs over HTTP and TLS, with their trust, address checks and limits. */
export { checkAcknowledged, RefusedError } from './batches/acknowledgement.ts';
export { type Batch, BATCH_RETRY, type BatchFailure, BatchSender } from './batches/batch-sender.ts';
export { discardBody, exchange, LimitError, readBody, textAnswer } from './exchange.ts';
export { HttpClient } from './http-client.ts';
export { AddressRefused, judgeHost, judgedAddresses, judgedLookup } from './judged-lookup.ts';
export { refusedAddress, refusedHost, refusedResolved, targetOf } from './refused-address.ts';
export { connectTls, reloading, tlsOptions } from './tls-files.ts';
export type { ReadTls, ReloadLog, TlsFiles } from './tls-files.ts';
export { trustAnchors } from './trust-anchors.ts';
