/** The options of TLS for clients. */
import {
  CIPHER_SUITES,
  cipherSuites,
  oneOf,
  optionalRow,
  path,
  row,
  within,
} from '@kvstore/options';

export const tlsOptions = {
  tlsEnabled: {
    ...optionalRow(
      'tls_enabled',
      oneOf(['true', 'false']),
      'Whether REST, gRPC and WebSockets are served only over TLS 1.3; unset: if another setting of `tls` is there.',
    ),
    ...within('tls', 'enabled'),
  },
  tlsCertFile: {
    ...optionalRow(
      'tls_cert_file',
      path,
      'The certificate of the gateway, with its intermediate certificates. It is reloaded when it changes.',
    ),
    ...within('tls', 'cert_file'),
  },
  tlsKeyFile: {
    ...optionalRow('tls_key_file', path, 'The private key of that certificate.'),
    ...within('tls', 'key_file'),
  },
  tlsCaFile: {
    ...optionalRow(
      'tls_ca_file',
      path,
      'Certificates of the authorities that sign the certificates of clients.',
    ),
    ...within('tls', 'ca_file'),
  },
  tlsClientAuth: {
    ...row(
      'tls_client_auth',
      oneOf(['no_client_cert', 'verify_client_cert_if_given', 'require_and_verify_client_cert']),
      'no_client_cert',
      'Whether clients need a certificate of ca_file.',
    ),
    ...within('tls', 'client_auth'),
  },
  tlsMinVersion: {
    ...row('tls_min_version', oneOf(['1.3']), '1.3', 'The minimum TLS version.'),
    ...within('tls', 'min_version'),
  },
  tlsCipherSuites: {
    ...row(
      'tls_cipher_suites',
      cipherSuites,
      CIPHER_SUITES.join(),
      'Cipher suites in the order of preference.',
    ),
    ...within('tls', 'cipher_suites'),
  },
} as const;
