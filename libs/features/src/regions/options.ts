/** The options of standbys, edges and failover. */
import {
  gatewayUrls,
  interval,
  keyPrefix,
  name,
  namespace,
  optionalRow,
  type OptionRow,
  type OptionType,
  path,
  text,
  within,
} from '@kvstore/options';

export const regionOptions = {
  follow: optionalRow(
    'follow',
    gatewayUrls,
    'Makes this store an edge: a read-only copy of some keys of the store with these gateways.',
  ),
  followNamespace: optionalRow(
    'follow_namespace',
    namespace,
    'The namespace that the edge copies; unset: default.',
  ),
  prefix: optionalRow(
    'prefix',
    keyPrefix,
    'The edge copies the keys that begin with it; unset: all of the namespace.',
  ),
  mirrorPeer: mirrorRow(
    'peer',
    gatewayUrls,
    'Gateways of the other region. Set it in both: `kvstore mirror follow` makes one the standby.',
  ),
  mirrorTokenFile: mirrorRow(
    'token_file',
    path,
    'File with the token for the other region, or for the source of an edge.',
  ),
  mirrorUser: mirrorRow('user', text('name'), 'A user of the other store, in place of a token.'),
  mirrorPasswordFile: mirrorRow('password_file', path, 'File with the password of that user.'),
  mirrorCaFile: mirrorRow(
    'ca_file',
    path,
    'The authorities of the certificates of the other store; unset: those of the system.',
  ),
  mirrorCertFile: mirrorRow('cert_file', path, 'A client certificate for the other store.'),
  mirrorKeyFile: mirrorRow('key_file', path, 'The private key of that certificate.'),
  failoverWitness: failoverRow(
    'witness',
    gatewayUrls,
    'Gateways of a third store. With it the standby takes over by itself. Set it on every gateway of both regions.',
  ),
  failoverLock: {
    ...failoverRow(
      'lock',
      name,
      'The key of the lock at the witness, in its namespace `default`. Each pair of regions needs its own.',
    ),
    default: 'failover',
  },
  failoverPromise: {
    ...failoverRow(
      'promise',
      interval,
      'How long a primary serves without a word from its standby or the witness, and how long it must be silent to be replaced.',
    ),
    default: '30s',
  },
  failoverWait: {
    ...failoverRow(
      'wait',
      interval,
      'How long the standby then waits before it serves: at least a quarter more than the promise.',
    ),
    default: '40s',
  },
  failoverTokenFile: failoverRow('token_file', path, 'File with the token for the witness.'),
  failoverCaFile: failoverRow(
    'ca_file',
    path,
    'The authorities of the certificates of the witness; unset: those of the system.',
  ),
  failoverCertFile: failoverRow('cert_file', path, 'A client certificate for the witness.'),
  failoverKeyFile: failoverRow('key_file', path, 'The private key of that certificate.'),
} as const;

function mirrorRow<T>(name: string, type: OptionType<T>, doc: string): OptionRow<T> {
  return { ...optionalRow(`mirror_${name}`, type, doc), ...within('mirror', name) };
}

function failoverRow<T>(name: string, type: OptionType<T>, doc: string): OptionRow<T> {
  return { ...optionalRow(`failover_${name}`, type, doc), ...within('failover', name) };
}
