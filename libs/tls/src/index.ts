/** tls: certificates from files, and the handshake before a server of another protocol. */
export {
  type Identity,
  type IdentityFiles,
  isSameIdentity,
  readAuthorities,
  readAuthoritiesSync,
  readIdentity,
} from './identity.ts';
export {
  type ClientAuth,
  type Protocol,
  type Refusal,
  TlsListener,
  type TlsListenerOptions,
} from './tls-listener.ts';
