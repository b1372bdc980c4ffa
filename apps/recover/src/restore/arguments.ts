/** The command line of `kvstore restore`. */
import { checkPositionals, type Options, readArguments, UsageError } from '@kvstore/config';
import { BACKUP_ID, type RestoreRequest } from '@kvstore/contract';
import { parseTime, TIME_FORMS } from '@kvstore/std';

export const HELP = `Usage: kvstore restore [--data-dir DIR] [--time TIME | --revision N | --backup ID]
       kvstore restore --list [--from CLUSTER]

Creates a new node's data directory from a backup and the log archived after it. Then run kvstore start to serve the data.
Run it on one machine only: the other nodes of a cluster start empty, and join.
Restores the latest archived state by default. To restore into a running cluster, use kvstore backup restore.

  --list                lists the clusters, times and backups that can be restored, and changes nothing
  --time <time>         restores to this time, such as 2026-12-23T02:00:00Z
  --revision <n>        restores to this revision
  --backup <id>         restores this backup
  --from <cluster>      id or name of the old cluster, if there are several

Use the same settings as for the new node: in KVSTORE_ variables, in kvstore.yaml, or with
  --data-dir <folder>   --cluster <name>   --node-id <name>   --config <file>
  --backup-folder <folder>   --backup-bucket <name>   --backup-prefix <text>   --backup-endpoint <url>   --backup-region <name>
  --backup-key-file <file>   --backup-key-also-file <file>   --encryption-key-file <file>   --outbound-proxy <url>

To hold the feature level, set KVSTORE_FEATURE_LEVEL_LIMIT, or feature_level_limit in kvstore.yaml.
`;

const NODE_FLAGS = [
  'data-dir',
  'cluster',
  'node-id',
  'config',
  'backup-folder',
  'backup-bucket',
  'backup-prefix',
  'backup-endpoint',
  'backup-region',
  'backup-key-file',
  'backup-key-also-file',
  'encryption-key-file',
  'outbound-proxy',
];
const OPTIONS: Options = {
  ...Object.fromEntries(NODE_FLAGS.map((name) => [name, { value: 'VALUE' }])),
  list: { excludes: ['time', 'revision', 'backup'] },
  time: { value: 'TIME', excludes: ['revision', 'backup'] },
  revision: { value: 'N', excludes: ['backup'] },
  backup: { value: 'ID' },
  from: { value: 'CLUSTER' },
  help: { short: 'h' },
};

export type RestorePoint = Pick<RestoreRequest, 'time' | 'revision' | 'backup' | 'from'>;

/** Throws `UsageError`. */
export function parseOptions(line: readonly string[]):
  | {
      readonly isList: boolean;
      readonly point: RestorePoint;
      readonly nodeFlags: readonly string[];
    }
  | 'help' {
  const given = readArguments(line, OPTIONS);
  // The empty usage rejects all positional arguments.
  checkPositionals('', given.words);
  if (given.has('help')) return 'help';
  const [timeText, backup] = [given.text('time'), given.text('backup')];
  const time = timeText === undefined ? undefined : isoTimeOf(timeText);
  if (backup !== undefined && !BACKUP_ID.test(backup)) {
    throw new UsageError(`--backup must be an id such as 20261223T020000Z-1042, not ${backup}`);
  }
  const flags = NODE_FLAGS.filter((name) => given.has(name));
  return {
    isList: given.has('list'),
    // The 1 is the lowest revision allowed.
    point: { time, revision: given.number('revision', 1), backup, from: given.text('from') },
    nodeFlags: flags.map((name) => `--${name}=${given.text(name)}`),
  };
}

function isoTimeOf(text: string): string {
  const ms = parseTime(text);
  if (ms !== undefined) return new Date(ms).toISOString();
  throw new UsageError(`--time must be a time with its zone, such as ${TIME_FORMS}, not ${text}`);
}
