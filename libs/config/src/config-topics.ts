/** The topics by which `--help` and the reference group the options. Each option is in exactly one. */
import { describeConfig, type OptionDescription } from './config-table.ts';

export interface ConfigTopic {
  /** As in `--help NAME`. */
  readonly name: string;
  readonly title: string;
  readonly options: readonly OptionDescription[];
}

/** An option belongs to the topic that has the beginning of its flag. */
const TOPICS = [
  {
    name: 'network',
    title: 'Ports, proxies and connections',
    flags: ['host', 'http', 'grpc', 'etcd', 'cors', 'trusted', 'max', 'keep-alive'],
  },
  {
    name: 'storage',
    title: 'Disk and memory',
    flags: [
      'data-dir',
      'memory',
      'log-reserve',
      'log-lag',
      'log-limit',
      'event-log',
      'sync',
      'compression',
    ],
  },
  {
    name: 'cluster',
    title: 'Members, their links and NATS',
    flags: [
      'cluster',
      'node',
      'gateway',
      'initial',
      'wait-for-init',
      'join',
      'replace',
      'peers',
      'link',
      'nats',
    ],
  },
  {
    name: 'auth',
    title: 'Tokens, users, JWT and LDAP',
    flags: ['auth', 'roles', 'users', 'jwt', 'ldap'],
  },
  { name: 'tls', title: 'TLS for clients', flags: ['tls'] },
  { name: 'backup', title: 'Backups and their copies', flags: ['backup'] },
  {
    name: 'monitoring',
    title: 'Logs, metrics and traces',
    flags: ['metrics', 'log-level', 'request-log', 'tracing', 'capacity'],
  },
  { name: 'encryption', title: 'Encryption at rest', flags: ['encryption'] },
  { name: 'audit', title: 'The audit log', flags: ['audit'] },
  { name: 'sinks', title: 'Destinations of change events', flags: ['sink'] },
  {
    name: 'regions',
    title: 'Standbys, edges and failover',
    flags: ['follow', 'prefix', 'mirror', 'failover'],
  },
  {
    name: 'tuning',
    title: 'Batches, caches and compaction',
    flags: [
      'tuning',
      'write-batch',
      'read-batch',
      'memtable',
      'num',
      'block',
      'index-cache',
      'level',
      'value',
    ],
  },
];

export function configTopics(): readonly ConfigTopic[] {
  const all = describeConfig();
  return TOPICS.map(({ name, title, flags }) => {
    const options = all.filter(({ flag }) => flags.some((start) => flag.startsWith(`--${start}`)));
    return { name, title, options };
  });
}
