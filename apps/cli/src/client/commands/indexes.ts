/** Commands for secondary indexes. */
import { indexRange, type IndexOptions, type ReplyOf } from '@kvstore/client';
import { problemLine, problemsIn } from '@kvstore/contract';
import { type Arguments, type Options, UsageError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import type { Row } from '../output.ts';
import { Progress } from '../progress.ts';
import { READ_POINT_OPTIONS, readPointOf, startTimeOption } from '../read-point.ts';
import { CONSISTENCY_OPTION, type Session } from '../session.ts';
import { valueForTable } from './keys.ts';
import { DELIVERY_OPTIONS, createWatchRunner, watchStartOf, WINDOW_OPTIONS } from './watch.ts';

type Index = NonNullable<ReplyOf<'IndexGet'>['index']>;

const PAUSE_POLL_MS = 5_000;

const add: ClientCommand = {
  name: 'index add',
  usage: 'NAME',
  operations: ['IndexAdd'],
  summary: 'Adds an index on JSON fields or tags, and waits until it is built',
  details:
    'FIELD is a JSON pointer to a string, such as /mail, or number:/age, boolean:/active or tag:team. nocase:/mail ignores case, and each:/labels indexes the elements of an array. create_revision orders keys by their creation. The build continues if the command is interrupted.',
  options: {
    field: {
      value: 'FIELD',
      text: 'field to index; may be given up to three times',
      isRepeatable: true,
    },
    prefix: { value: 'PREFIX', text: 'only keys with this prefix' },
    unique: { text: 'refuse a second key with the same values' },
    'no-wait': { text: 'return after a few seconds, even if the index is not built yet' },
  },
  async run(session, given) {
    const { kv } = session;
    const [name = ''] = given.words;
    if (!given.has('field')) throw new UsageError('--field is missing, as in --field /mail');
    const settings = {
      fields: given.all('field'),
      prefix: given.text('prefix') ?? '',
      unique: given.has('unique'),
    };
    const { index = {} } = given.has('no-wait')
      ? await kv.call('IndexAdd', { name, ...settings })
      : await addAndAwaitBuild(session, name, settings);
    // `detail` explains why the index has failed.
    if (index.detail) throw new CommandError(index.detail, ExitCode.unmet, 'CONDITION_FAILED');
    await show(session, [index]);
  },
};

const list: ClientCommand = {
  name: 'index list',
  usage: '',
  operations: ['IndexList'],
  async run(session) {
    const { indexes = [] } = await session.kv.call('IndexList', {});
    await show(session, indexes);
  },
};

const get: ClientCommand = {
  name: 'index get',
  usage: 'NAME',
  operations: ['IndexGet'],
  async run(session, { words: [name = ''] }) {
    const { index = {} } = await session.kv.call('IndexGet', { name });
    await show(session, [index]);
  },
};

const MATCH_OPTIONS: Options = {
  eq: {
    value: 'VALUE',
    text: 'exact value of the first field; repeat for the following fields',
    isRepeatable: true,
    mayBeEmpty: true,
  },
  from: { value: 'VALUE', text: 'inclusive lower bound of the first field that --eq does not set' },
  to: { value: 'VALUE', text: 'exclusive upper bound of the first field that --eq does not set' },
  prefix: { value: 'PREFIX', text: 'only keys with this prefix' },
};

function matchOf(given: Arguments) {
  const [from, to] = [given.text('from'), given.text('to')];
  const eq = given.all('eq');
  return {
    ...(eq.length > 0 && { eq }),
    ...(from !== undefined && { from }),
    ...(to !== undefined && { to }),
  };
}

const watch: ClientCommand = {
  name: 'index watch',
  usage: 'NAME [-- COMMAND]',
  operations: [],
  summary: 'Prints each change of the result of an index query, or starts a program for it',
  details:
    'A key that starts to match, or changes while it matches, is reported as a put. A key that stops matching is reported as a delete. The program gets the same input and variables as with `kvstore watch`, and KVSTORE_LEFT=true if the key still exists but no longer matches.',
  options: {
    ...MATCH_OPTIONS,
    current: {
      text: 'first report the currently matching keys as changes',
      excludes: ['from-revision'],
    },
    'from-revision': { value: 'N', text: 'changes after this revision' },
    ...startTimeOption('from-revision', 'current'),
    ...WINDOW_OPTIONS,
    ...DELIVERY_OPTIONS,
    ...CONSISTENCY_OPTION,
  },
  async run(session, given) {
    const [index = ''] = given.words;
    const prefix = given.text('prefix') ?? '';
    const after = given.number('from-revision');
    const match = matchOf(given);
    const deliver = createWatchRunner(session, given);
    // Fetch the current revision, where the watch starts by default. The query also makes the
    // command fail early if no server is running.
    const { revision = 0 } = await session.kv.call('IndexQuery', {
      name: index,
      ...match,
      prefix,
      limit: 1,
      keys_only: true,
    });
    const start = watchStartOf(given, after ?? revision);
    await deliver(prefix, { index, ...match, ...start });
  },
};

const query: ClientCommand = {
  name: 'index query',
  usage: 'NAME',
  operations: ['IndexQuery'],
  summary: 'Lists the keys that an index finds, with their values, at one revision',
  options: {
    ...MATCH_OPTIONS,
    count: { text: 'print only the number of matching keys' },
    limit: { value: 'N', text: 'maximum number of keys' },
    reverse: { text: 'sort in descending order' },
    ...READ_POINT_OPTIONS,
    ...CONSISTENCY_OPTION,
  },
  async run({ kv, output }, given) {
    const limit = given.number('limit');
    const [name = ''] = given.words;
    const match = indexRange(matchOf(given));
    const options = {
      prefix: given.text('prefix') ?? '',
      ...readPointOf(given),
    };
    if (given.has('count')) {
      if (limit !== undefined || given.has('reverse')) {
        throw new UsageError('--count counts all matches: leave out --limit and --reverse');
      }
      const count = await kv.countMatches(name, match, options);
      return output.isJson ? output.printJson({ count }) : output.write(`${count}\n`);
    }
    const entries = kv.find(name, match, {
      ...options,
      ...(limit !== undefined && { limit }),
      reverse: given.has('reverse'),
      omitLarge: true,
    });
    await output.streamRows(entries, (entry): Row => {
      return output.isJson
        ? { ...entry.toJSON() }
        : { key: entry.key, value: valueForTable(entry) };
    });
  },
};

export const indexCommands: readonly ClientCommand[] = [add, list, get, query, watch];

async function addAndAwaitBuild(
  { kv }: Session,
  name: string,
  settings: IndexOptions,
): Promise<ReplyOf<'IndexGet'>> {
  // With `false`, the progress is shown only on a terminal.
  const progress = new Progress('keys indexed', /* isRequested */ false);
  // A caller who may not read the status just waits.
  const polls = setInterval(() => void noticePause().catch(() => undefined), PAUSE_POLL_MS);
  const noticePause = async (): Promise<void> => {
    const problems = problemsIn(await kv.call('Status', {}));
    const pause = problems.find(({ code }) => code === 'writes-refused' || code === 'disk-low');
    if (pause === undefined) return;
    clearInterval(polls);
    notice(`warning: ${problemLine(pause)}`);
  };
  try {
    await kv.addIndex(name, {
      ...settings,
      onProgress: (keys) => progress.add(keys - progress.count),
    });
  } finally {
    clearInterval(polls);
    progress.end();
  }
  return kv.call('IndexGet', { name });
}

async function show({ output }: Session, indexes: readonly Index[]): Promise<void> {
  await output.printRows(indexes.map((index) => (output.isJson ? { ...index } : rowOf(index))));
  for (const { name, detail, warning } of indexes) {
    if (detail) notice(`${name}: ${detail}`);
    if (warning) notice(`warning: ${name}: ${warning}`);
  }
}

function rowOf(index: Index): Row {
  const { namespace, name, prefix, fields = [], unique = false, state, keys = 0 } = index;
  return {
    namespace,
    name,
    prefix,
    fields: fields.join(' '),
    unique,
    state,
    keys,
    left_out: index.left_out_keys,
  };
}
