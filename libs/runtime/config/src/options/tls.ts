/**
 * The TLS options for connections from clients. Each row gives an option's name, type, default
 * (unless it is an `optionalRow`) and help text. `inSection` gives the option's section and name in
 * `kvstore.yaml`.
 */
import {
  CIPHER_SUITES,
  cipherSuites,
  oneOf,
  optionalRow,
  path,
  row,
  inSection,
} from '@kvstore/options';

export const tlsOptions = {
  tlsEnabled: {
    ...optionalRow(
      'tls_enabled',
      oneOf(['true', 'false']),
      'Whether REST, gRPC and WebSockets are served only over TLS 1.3; unset: true if any other `tls` option is set.',
    ),
    ...inSection('tls', 'enabled'),
  },
  tlsCertFile: {
    ...optionalRow(
      'tls_cert_file',
      path,
      'The certificate of the gateway, with its intermediate certificates. It is reloaded when it changes.',
    ),
    ...inSection('tls', 'cert_file'),
  },
  tlsKeyFile: {
    ...optionalRow('tls_key_file', path, 'Private key of the gateway’s TLS certificate.'),
    ...inSection('tls', 'key_file'),
  },
  tlsCaFile: {
    ...optionalRow(
      'tls_ca_file',
      path,
      'CA certificates that the gateway uses to verify client certificates.',
    ),
    ...inSection('tls', 'ca_file'),
  },
  tlsClientAuth: {
    ...row(
      'tls_client_auth',
      oneOf(['no_client_cert', 'verify_client_cert_if_given', 'require_and_verify_client_cert']),
      'no_client_cert',
      'Whether clients must present a certificate signed by a CA in `tls.ca_file`.',
    ),
    ...inSection('tls', 'client_auth'),
  },
  tlsMinVersion: {
    ...row('tls_min_version', oneOf(['1.3']), '1.3', 'The minimum TLS version.'),
    ...inSection('tls', 'min_version'),
  },
  tlsCipherSuites: {
    ...row(
      'tls_cipher_suites',
      cipherSuites,
      CIPHER_SUITES.join(),
      'Cipher suites in the order of preference.',
    ),
    ...inSection('tls', 'cipher_suites'),
  },
} as const;
