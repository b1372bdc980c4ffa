/** Operations with their fields as JSON. */
import { CommandError } from '../../command-error.ts';
import { nearestName } from '@kvstore/std';
import { UsageError } from '../arguments.ts';
import { type ClientCommand, DECLARED } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import { readObject } from '../values.ts';

const txn: ClientCommand = {
  name: 'txn',
  usage: 'JSON',
  operations: ['Transaction'],
  details:
    'JSON is the request, - for standard input or @FILE. When `compare` does not hold, the exit code is 3. Example:\n' +
    `kvstore txn '{"operations": [{"type": "put", "key": "a", "value": "1"}, {"type": "delete", "key": "b"}]}'`,
  async run({ kv, output }, { words: [text = ''] }) {
    const request = await readObject(text, 'the transaction');
    const reply = await kv.call('Transaction', request);
    await output.document({ ...reply });
    if ('compare' in request && reply.succeeded !== true) process.exitCode = ExitCode.unmet;
  },
};

const call: ClientCommand = {
  name: 'call',
  usage: 'OPERATION [JSON]',
  operations: [],
  summary: 'Carries out any operation of the API, with its fields as JSON',
  details: `It answers as JSON. Operations: ${DECLARED.join(', ')}.`,
  async run({ kv, output }, { words: [given = '', text = '{}'] }) {
    const name = DECLARED.find((each) => each.toLowerCase() === given.toLowerCase());
    if (name === undefined) {
      const nearest = nearestName(given, DECLARED);
      throw new UsageError(
        `there is no operation ${given}${nearest === undefined ? '' : `; the nearest is ${nearest}`}`,
      );
    }
    const request = await readObject(text, 'the request');
    if (name !== 'Watch') return output.json(await kv.call(name, request));
    const {
      namespace,
      from_revision: fromRevision,
      previous = false,
      key,
      ...range
    } = request as WatchFields;
    const store = namespace === undefined ? kv : kv.namespace(namespace);
    const keys = key === undefined ? range : { start: key, end: `${key}\0` };
    const events = store.watch(keys, {
      previous,
      omitLarge: true,
      ...(fromRevision !== undefined && { fromRevision }),
    });
    for await (const event of events) {
      const { type, revision } = event;
      const entry = event.type === 'put' ? event.entry.toJSON() : { key: event.key };
      await output.json({
        type,
        revision,
        ...entry,
        ...(event.previous && { previous: event.previous }),
      });
    }
    throw new CommandError('the watch has ended', ExitCode.failed, 'UNAVAILABLE');
  },
};

interface WatchFields {
  readonly namespace?: string;
  readonly key?: string;
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
  readonly from_revision?: number;
  readonly previous?: boolean;
}

export const callCommands: readonly ClientCommand[] = [txn, call];
