/** tls: loads certificates from files, and terminates TLS in front of a server for another protocol. */
export {
  type Identity,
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
