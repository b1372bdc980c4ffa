/** Commands for secondary indexes. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ReplyOf } from '@kvstore/client';
import { UsageError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import type { Row } from '../output.ts';
import { Progress } from '../progress.ts';
import type { Session } from '../session.ts';
import { shownValue } from './keys.ts';

type Index = NonNullable<ReplyOf<'IndexGet'>['index']>;

const POLL_MS = 250;

const add: ClientCommand = {
  name: 'index add',
  usage: 'NAME',
  operations: ['IndexAdd'],
  summary: 'Adds an index on JSON fields or tags, and waits until it is built',
  details:
    'FIELD is a JSON pointer to a string, such as /mail, or number:/age, boolean:/active or tag:team. The build goes on if the command is interrupted.',
  options: {
    field: { value: 'FIELD', text: 'what to index; up to three times', isRepeatable: true },
    prefix: { value: 'PREFIX', text: 'only keys that begin with it' },
    unique: { text: 'refuse a second key with the same values' },
    'no-wait': { text: 'return after a few seconds, even if it is not built yet' },
  },
  async run(session, given) {
    const [{ kv }, [name = '']] = [session, given.words];
    if (!given.has('field')) throw new UsageError('--field is missing, as in --field /mail');
    const settings = { prefix: given.text('prefix') ?? '', unique: given.has('unique') };
    const fields = [...given.all('field')];
    let { index = {} } = await kv.call('IndexAdd', { name, fields, ...settings });
    const progress = new Progress('keys indexed', false);
    while (index.state === 'building' && !given.has('no-wait')) {
      progress.add((index.keys ?? 0) - progress.count);
      await sleep(POLL_MS);
      ({ index = {} } = await kv.call('IndexGet', { name }));
    }
    progress.end();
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

const query: ClientCommand = {
  name: 'index query',
  usage: 'NAME',
  operations: ['IndexQuery'],
  summary: 'Lists the keys that an index finds, with their values, at one revision',
  options: {
    eq: {
      value: 'VALUE',
      text: 'of the first field; repeat it for the next ones',
      isRepeatable: true,
      mayBeEmpty: true,
    },
    from: { value: 'VALUE', text: 'the field after these has at least this value' },
    to: { value: 'VALUE', text: 'it is below this value' },
    limit: { value: 'N', text: 'maximum number of keys' },
    reverse: { text: 'from the highest value to the lowest one' },
    revision: { value: 'N', text: 'as of this revision' },
  },
  async run({ kv, output }, given) {
    const [from, to] = [given.text('from'), given.text('to')];
    const [revision, limit] = [given.number('revision', 1), given.number('limit')];
    const entries = kv.find(
      given.words[0] ?? '',
      { eq: given.all('eq'), ...(from !== undefined && { from }), ...(to !== undefined && { to }) },
      {
        ...(revision !== undefined && { revision }),
        ...(limit !== undefined && { limit }),
        ...{ reverse: given.has('reverse'), omitLarge: true },
      },
    );
    await output.stream(entries, (entry): Row => {
      return output.isJson ? { ...entry.toJSON() } : { key: entry.key, value: shownValue(entry) };
    });
  },
};

export const indexCommands: readonly ClientCommand[] = [add, list, get, query];

async function show({ output }: Session, indexes: readonly Index[]): Promise<void> {
  await output.rows(indexes.map((index) => (output.isJson ? { ...index } : rowOf(index))));
  for (const { name, detail } of indexes) if (detail) notice(`${name}: ${detail}`);
}

function rowOf({ namespace, name, prefix, fields = [], unique, state, keys = 0 }: Index): Row {
  const settings = { prefix, fields: fields.join(' '), unique: unique === true };
  return { namespace, name, ...settings, state, keys };
}
