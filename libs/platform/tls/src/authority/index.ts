/** A cluster's own certificate authority. A separate entry point, so that servers do not load the ASN.1 schemas. */
export { Authority, type CertificateFiles } from './authority.ts';
export type { Subject } from './certificate.ts';
