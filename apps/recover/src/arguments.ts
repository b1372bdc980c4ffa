/** The command line of `kvstore recover`. */
import { resolve } from 'node:path';
import { checkPositionals, type Options, readArguments } from '@kvstore/config';
import { isInCompose } from '@kvstore/std';
import type { RecoverOptions } from './recover-options.ts';

export const HELP = `Usage: kvstore recover --data-dir DIR [--yes]

Creates a new single-node cluster from a surviving node's data. Use it when a majority of nodes is permanently lost.
Without --yes, only reports what the data contains and what may be missing. The old data is kept.

  --data-dir <folder>   the node's data_dir, which contains a folder like node-1 or standalone (default ./data)
  --from <folder>       the node's folder to use, if there are several
  --without-log         uses only the data in storage; for a node whose log is damaged
  --older-copy          for data restored from a copy or snapshot: skips revisions that later writes may have used
  --member              recovers for kvstore consensus and storage, Docker Compose or Kubernetes instead of kvstore start
  --yes                 creates the new cluster

For encrypted data, supply the node's encryption keys in KVSTORE_ENCRYPTION_ variables, in kvstore.yaml, or with
  --encryption-key-file <file>   --encryption-previous <key,…>   --config <file>
`;

const KEY_FLAGS = ['encryption-key-file', 'encryption-previous', 'config'];
const OPTIONS: Options = {
  ...Object.fromEntries(KEY_FLAGS.map((name) => [name, { value: 'FILE' }])),
  'data-dir': { value: 'FOLDER' },
  from: { value: 'FOLDER' },
  'without-log': {},
  'older-copy': {},
  member: {},
  yes: {},
  help: { short: 'h' },
};

/** Throws `UsageError`. */
export function parseOptions(
  line: readonly string[],
  env: NodeJS.ProcessEnv,
): (RecoverOptions & { readonly keyFlags: readonly string[] }) | 'help' {
  const given = readArguments(line, OPTIONS);
  // The empty usage rejects all positional arguments.
  checkPositionals('', given.words);
  if (given.has('help')) return 'help';
  return {
    dataDir: resolve(given.text('data-dir') ?? (env['KVSTORE_DATA_DIR'] || 'data')),
    from: given.text('from'),
    withoutLog: given.has('without-log'),
    isOlderCopy: given.has('older-copy'),
    isMember: given.has('member'),
    isInCompose: isInCompose(env),
    isConfirmed: given.has('yes'),
    keyFlags: KEY_FLAGS.filter((name) => given.has(name)).map(
      (name) => `--${name}=${given.text(name)}`,
    ),
  };
}
