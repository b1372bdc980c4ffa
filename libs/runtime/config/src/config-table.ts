/**
 * The single definition of every service option: key, type, default and description. Flags,
 * environment variables, paths in the YAML file, validation, `--help` and the reference page are
 * derived from this table. An option is listed only when something uses it.
 */
import type {
  FeatureOptions,
  OptionRow,
  OptionRows,
  OptionTopic,
  OptionValues,
} from '@kvstore/options';
import { auditOptions } from './options/audit.ts';
import { authOptions } from './options/auth.ts';
import { backupOptions } from './options/backup.ts';
import { clusterOptions } from './options/cluster.ts';
import { connectionOptions } from './options/connections.ts';
import { encryptionOptions } from './options/encryption.ts';
import { listenerOptions } from './options/listeners.ts';
import { monitoringOptions } from './options/monitoring.ts';
import { outboundOptions } from './options/outbound.ts';
import { storageOptions } from './options/storage.ts';
import { tlsOptions } from './options/tls.ts';
import { tuningOptions } from './options/tuning.ts';

/** The options that belong to no feature. Each of these groups is also listed in `optionTopics`. */
export const CORE_OPTIONS = {
  ...listenerOptions,
  ...connectionOptions,
  ...outboundOptions,
  ...storageOptions,
  ...clusterOptions,
  ...authOptions,
  ...tlsOptions,
  ...backupOptions,
  ...monitoringOptions,
  ...encryptionOptions,
  ...auditOptions,
  ...tuningOptions,
} as const;

export type ConfigField = keyof typeof CORE_OPTIONS;

/** The core's part of the validated configuration. */
export type Config = OptionValues<typeof CORE_OPTIONS>;

/** The topics, in the order in which `--help` and the reference show them. */
export function optionTopics(features: FeatureOptions): readonly OptionTopic[] {
  return [
    {
      name: 'network',
      title: 'Ports, proxies and connections',
      rows: { ...listenerOptions, ...features.portRows, ...connectionOptions, ...outboundOptions },
    },
    { name: 'storage', title: 'Disk and memory', rows: storageOptions },
    { name: 'cluster', title: 'Members, their links and NATS', rows: clusterOptions },
    { name: 'auth', title: 'Tokens, users, JWT and LDAP', rows: authOptions },
    { name: 'tls', title: 'TLS for clients', rows: tlsOptions },
    { name: 'backup', title: 'Backups and their copies', rows: backupOptions },
    { name: 'monitoring', title: 'Logs, metrics and traces', rows: monitoringOptions },
    { name: 'encryption', title: 'Encryption at rest', rows: encryptionOptions },
    { name: 'audit', title: 'The audit log', rows: auditOptions },
    ...features.topics,
    { name: 'tuning', title: 'Batches, caches and compaction', rows: tuningOptions },
  ];
}

/** The options of the core and the features. */
export function configTable(features: FeatureOptions): OptionRows {
  return Object.fromEntries(optionTopics(features).flatMap(({ rows }) => Object.entries(rows)));
}

/**
 * `KVSTORE_` variables that are not service options, but are read elsewhere. They are listed so
 * that a service does not report them as unknown.
 */
export const variablesKnownElsewhere = [
  'KVSTORE_CONFIG',
  'KVSTORE_NATS_BIN',
  // Read by the client commands of `kvstore`.
  'KVSTORE_ENDPOINTS',
  'KVSTORE_NAMESPACE',
  'KVSTORE_TOKEN_FILE',
  'KVSTORE_USER',
  'KVSTORE_PASSWORD',
  'KVSTORE_PASSWORD_FILE',
  'KVSTORE_CA_FILE',
  'KVSTORE_CERT_FILE',
  'KVSTORE_KEY_FILE',
  // Passed to the programs that client commands start.
  'KVSTORE_KEY',
  'KVSTORE_TYPE',
  'KVSTORE_REVISION',
  'KVSTORE_VALUE',
  'KVSTORE_LEFT',
  'KVSTORE_LOCK',
] as const;

/** What an option is called in each place, and what it means: for `--help` and the reference. */
export interface OptionDescription {
  readonly key: string;
  readonly yamlPath: string;
  readonly variable: string;
  /**
   * For a secret, the flag and the YAML key end in `file`, and take the path of a file that holds
   * the secret.
   */
  readonly flag: string;
  readonly type: string;
  readonly default: string | undefined;
  readonly doc: string;
}

export function describeConfig(features: FeatureOptions): readonly OptionDescription[] {
  return Object.values(configTable(features)).map(describeOption);
}

export function describeOption(option: OptionRow<unknown>): OptionDescription {
  return {
    key: option.key,
    yamlPath: yamlPath(option),
    variable: variableOf(option),
    flag: flagOf(option),
    type: option.type.label,
    default: option.default,
    doc: option.doc,
  };
}

type AnyRow = Pick<OptionRow<unknown>, 'key' | 'section' | 'nameInSection' | 'secret'>;

export function yamlPath(option: AnyRow): string {
  const name = option.nameInSection ?? option.key;
  const key = option.secret ? `${name}_file` : name;
  return option.section === undefined ? key : `${option.section}.${key}`;
}

export function variableOf(option: Pick<AnyRow, 'key'>): string {
  return `KVSTORE_${option.key.toUpperCase()}`;
}

export function flatKeyOf(option: Pick<AnyRow, 'key'> & { readonly secret?: boolean }): string {
  return option.secret ? `${option.key}_file` : option.key;
}

export function flagOf(option: Parameters<typeof flatKeyOf>[0]): string {
  return `--${flatKeyOf(option).replaceAll('_', '-')}`;
}
