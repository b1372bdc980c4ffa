/** Many keys into a file and back, also from other stores. */
import { CommandError } from '../../command-error.ts';
import { createReadStream } from 'node:fs';
import { type Entry, KvError } from '@kvstore/client';
import type { ClientCommand } from '../client-command.ts';
import { exitCodeOf } from '../exit-codes.ts';
import { type Imported, importedFrom } from '../import-formats.ts';
import type { Row } from '../output.ts';
import { Progress } from '../progress.ts';

const PROGRESS = {
  progress: { text: 'tells how far it is, also when that goes to no terminal' },
} as const;

const exportKeys: ClientCommand = {
  name: 'export',
  usage: '[PREFIX]',
  operations: [],
  summary: 'Prints keys with all that they have, as lines of JSON for import',
  details:
    'All of them are of one revision. Times to live are those that are left, by the clock of this machine. Keys with a lease are left out: they end with the client that holds it.',
  options: { ...PROGRESS, revision: { value: 'N', text: 'as it was then' } },
  printsTables: false,
  emptyWords: () => ['PREFIX'],
  async run({ kv, output }, given) {
    const [prefix = ''] = given.words;
    const revision = given.number('revision', 1);
    const progress = new Progress('keys', given.has('progress'));
    let leased = 0;
    const own = async function* (): AsyncGenerator<Entry, void> {
      for await (const entry of kv.list(prefix, revision === undefined ? {} : { revision })) {
        progress.add(1);
        if (entry.lease === undefined) yield entry;
        else leased++;
      }
    };
    await output.jsonLines(own(), lineOf);
    progress.end();
    if (leased > 0) process.stderr.write(`kvstore: left out ${leased} keys with a lease\n`);
  },
};

function lineOf(entry: Entry): Row {
  const { key, value = '', encoding, content_type, content_encoding, tags } = entry.toJSON();
  const leftMs = entry.expiresAt && entry.expiresAt.getTime() - Date.now();
  return {
    key,
    value,
    ...(encoding === 'base64' && { encoding }),
    content_type,
    ...(content_encoding && { content_encoding }),
    ...(tags && Object.keys(tags).length > 0 && { tags }),
    ...(leftMs !== undefined && { ttl_seconds: Math.max(Math.ceil(leftMs / 1_000), 1) }),
  };
}

/** What is written at once, as several requests. */
const PART = 4_000;
const PART_BYTES = 8_388_608;

const importKeys: ClientCommand = {
  name: 'import',
  usage: 'FILE',
  operations: [],
  summary: 'Writes the keys of a file, or of standard input: -',
  details:
    'It reads what kvstore export, consul kv export and etcdctl get --prefix -w json print, and a flat JSON object. When it was interrupted, repeat it: keys are written again with the same values. Keys that had a lease in etcd are left out. It prints how many keys were written, existed already with --if-absent, and were left out.',
  options: {
    ...PROGRESS,
    prefix: { value: 'TEXT', text: 'stands before each key' },
    'if-absent': { text: 'keys that exist stay as they are' },
  },
  async run({ kv, output }, given) {
    const [file = ''] = given.words;
    const [prefix = '', isCareful] = [given.text('prefix'), given.has('if-absent')];
    const progress = new Progress('keys written', given.has('progress'));
    let [kept, leased] = [0, 0];
    const write = async ({ place, key, value, isLeased, ...options }: Imported): Promise<void> => {
      if (isLeased === true) return void leased++;
      // Why bytes: a text of the type JSON would be written as a string of JSON.
      const bytes = typeof value === 'string' ? Buffer.from(value) : value;
      const condition = isCareful ? { ifVersion: 0 } : {};
      const contentType = options.contentType ?? 'application/octet-stream';
      try {
        await kv.put(prefix + key, bytes, { ...options, contentType, ...condition });
        progress.add(1);
      } catch (error) {
        if (isCareful && KvError.is(error, 'CONDITION_FAILED')) return void kept++;
        const code = error instanceof KvError ? error.code : undefined;
        throw new CommandError(
          `${place}: ${key}: ${(error as Error).message}`,
          exitCodeOf(error),
          code,
        );
      }
    };
    let part: Imported[] = [];
    let bytes = 0;
    /** Of one key the last value stays, as in the file. */
    const keys = new Set<string>();
    const flush = async (): Promise<void> => {
      const written = await Promise.allSettled(part.map(write));
      for (const each of written) if (each.status === 'rejected') throw each.reason;
      part = [];
      bytes = 0;
      keys.clear();
    };
    try {
      for await (const entry of importedFrom(bytesOf(file))) {
        if (part.length === PART || bytes >= PART_BYTES || keys.has(entry.key)) await flush();
        part.push(entry);
        bytes += entry.value.length;
        keys.add(entry.key);
      }
      await flush();
    } catch (error) {
      progress.end();
      if (progress.count > 0) {
        process.stderr.write(`kvstore: stopped after ${progress.toString()}\n`);
      }
      throw error;
    }
    progress.end();
    await output.rows([{ written: progress.count, existed: kept, leased }]);
  },
};

async function* bytesOf(file: string): AsyncGenerator<Uint8Array> {
  try {
    yield* file === '-' ? process.stdin : createReadStream(file);
  } catch (error) {
    if (error instanceof CommandError) throw error;
    throw new CommandError(`cannot read ${file} (${(error as NodeJS.ErrnoException).code})`);
  }
}

export const transferCommands: readonly ClientCommand[] = [exportKeys, importKeys];
