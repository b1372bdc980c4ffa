/** outbound: connections to other programs over HTTP and TLS, with their trust, address checks and limits. */
export { awsOptions } from './aws-options.ts';
export { checkAcknowledged, RefusedError } from './batches/acknowledgement.ts';
export { type Batch, BATCH_RETRY, type BatchFailure, BatchSender } from './batches/batch-sender.ts';
export { CertificatesInUse, expiryWarning } from './certificates/certificates-in-use.ts';
export { lostNames } from './certificates/lost-names.ts';
export {
  type Certificates,
  refusedReplacement,
  isSignedByOwnAuthority,
  validitiesOf,
  whyInvalid,
} from './certificates/validity.ts';
export { certifiedOrigin } from './certified-origin.ts';
export { discardBody, exchange, LimitError, readBody, textAnswer } from './exchange.ts';
export type { HttpRequest, TextAnswer } from './exchange.ts';
export { HttpClient } from './http-client.ts';
export {
  AddressRefused,
  checkHostAllowed,
  checkedAddresses,
  checkedDialOptions,
} from './judged-lookup.ts';
export { onNameEvent } from './name-events.ts';
export { PolledFiles, type ReadFile } from './polled-files.ts';
export { parseNoProxy } from './proxy/no-proxy.ts';
export { currentProxy, setProxy } from './proxy/proxy-settings.ts';
export { shouldUseProxy } from './proxy/route.ts';
export { ProxyError } from './proxy/tunnel.ts';
export { refusedAddress, refusedHost, refusedIp, targetOf } from './refused-address.ts';
export { type DialOptions, dialOptions, setDialDefaults } from './resolve-name.ts';
export type { NameEvent } from './shared-lookups.ts';
export { connectTls, reloadingTlsFiles, tlsOptions } from './tls-files.ts';
export type { ReadTls, ReloadLog, TlsFiles } from './tls-files.ts';
export { trustAnchors } from './trust-anchors.ts';
export { USER_AGENT } from './user-agent.ts';
