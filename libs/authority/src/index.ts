/** authority: an authority of a cluster's own, and the certificates that it signs. */
export { Authority, type CertificateFiles } from './authority.ts';
export type { Subject } from './certificate.ts';
