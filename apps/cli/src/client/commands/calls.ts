/** Commands that take the request of an operation as JSON. */
import { type Arguments, conflictingOptionsError, UsageError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import { nearestName, spell } from '@kvstore/std';
import {
  BodyError,
  decodeJson,
  FieldError,
  type MessageSchema,
  operationOf,
  streamOf,
} from '@kvstore/api';
import type { KvClient, WatchOptions } from '@kvstore/client';
import {
  type ClientCommand,
  API_OPERATIONS,
  type ApiOperation,
  operationHasNamespace,
} from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import { withOmittedValues } from '../transaction-values.ts';
import { MESSAGE_OPTION, messageOf } from '../message-option.ts';
import { readObject } from '../values.ts';

const txn: ClientCommand = {
  name: 'txn',
  usage: 'JSON',
  operations: ['Transaction'],
  details:
    'JSON is the request, - for standard input or @FILE. It may also be YAML. When `compare` does not hold, the exit code is 3. Example:\n' +
    `kvstore txn '{"operations": [{"type": "put", "key": "a", "json": 1}, {"type": "delete", "key": "b"}]}'`,
  options: MESSAGE_OPTION,
  async run({ kv, output }, given) {
    const fields = await readObject(given.words[0] ?? '', 'the transaction');
    const request = { ...fields, ...messageOf(given) };
    checkRequest('Transaction', request, given);
    const reply = await withOmittedValues(kv, await kv.call('Transaction', request));
    await output.printDocument({ ...reply });
    if (reply.succeeded !== true) process.exitCode = ExitCode.unmet;
  },
};

const call: ClientCommand = {
  name: 'call',
  usage: 'OPERATION [JSON]',
  operations: [],
  summary: 'Runs any operation of the API, with its fields as JSON',
  printsTables: false,
  details: `The reply is printed as JSON. Operations: ${API_OPERATIONS.join(', ')}.`,
  async run({ kv, output }, given) {
    const [typedName = '', text = '{}'] = given.words;
    const name = operationNamed(typedName);
    const request = await readObject(text, 'the request');
    checkRequest(name, request, given);
    // `Watch` streams events, and is handled below. Every other operation has one reply.
    if (name !== 'Watch') return output.printJson(await kv.call(name, request));
    for await (const event of openWatch(kv, request)) {
      const { type, revision } = event;
      const entry = event.type === 'put' ? event.entry.toJSON() : { key: event.key };
      await output.printJson({
        type,
        revision,
        ...entry,
        ...(event.type !== 'put' && event.left && { left: true }),
        ...(event.previous && { previous: event.previous }),
      });
    }
    throw new CommandError('the watch has ended', ExitCode.failed, 'UNAVAILABLE');
  },
};

/** Finds an operation by its name, in upper or lower case. Throws `UsageError` if there is none. */
function operationNamed(typedName: string): ApiOperation {
  const name = API_OPERATIONS.find((each) => each.toLowerCase() === typedName.toLowerCase());
  if (name !== undefined) return name;
  const nearest = nearestName(typedName, API_OPERATIONS);
  const hint = nearest === undefined ? '' : `; the nearest is ${nearest}`;
  throw new UsageError(`there is no operation ${typedName}${hint}`);
}

function openWatch(kv: KvClient, request: WatchFields) {
  const { namespace, key, prefix = '', start = '', end = '', ...others } = request;
  const { from_revision: fromRevision, progress_ms, lease, lease_only, ...options } = others;
  if (key && (prefix || start || end)) throw conflictingOptionsError('key', 'prefix, start or end');
  if (progress_ms) throw new UsageError('progress_ms has no effect: only changes are printed');
  if (lease !== undefined || lease_only)
    throw new UsageError('call keeps no lease alive: leave out lease and lease_only');
  if ('consistency' in options)
    throw new UsageError('call watches only a primary: use kvstore watch --consistency');
  const store = namespace ? kv.namespace(namespace) : kv;
  return store.watch(key ? { key } : { prefix, start, end }, {
    ...options,
    omitLarge: true,
    ...(fromRevision !== undefined && { fromRevision }),
  });
}

/**
 * Rejects a misplaced `--namespace` and invalid fields. A request that travels wholly as a JSON
 * body (`body` is `*`, and the path has no parameters) is left for the store to validate. Other
 * requests are validated here, because invalid fields cannot be encoded in a URL.
 */
function checkRequest(name: ApiOperation, request: object, given: Arguments): void {
  const namespace = given.text('namespace');
  // `operationHasNamespace` is true for restores, but their request has `only_namespace` instead of a
  // `namespace` field.
  if (
    namespace !== undefined &&
    (!operationHasNamespace(name) || name === 'Restore' || name === 'RestorePreview')
  ) {
    throw new UsageError(`--namespace has no effect: ${name} has no namespace field`);
  }
  const fields = request as { readonly namespace?: unknown; readonly only_namespace?: unknown };
  if (
    namespace !== undefined &&
    (fields.namespace ?? fields.only_namespace ?? namespace) !== namespace
  ) {
    throw conflictingOptionsError(`--namespace ${namespace}`, 'another namespace in the request');
  }
  const { request: schema, routes } = name === 'Watch' ? streamOf(name) : operationOf(name);
  const isSentWhollyInBody = routes[0]?.body === '*' && !routes[0].path.includes('{');
  if (isSentWhollyInBody) return;
  try {
    decodeJson(schema as MessageSchema, request);
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    const isAboutBody = error instanceof BodyError;
    throw new UsageError(isAboutBody ? `the request ${spell(error.fault)}` : error.message);
  }
}

/** The fields of the request that are also options of the client. */
type OptionFields = Omit<WatchOptions, 'fromRevision' | 'onReset' | 'omitLarge' | 'signal'>;

interface WatchFields extends OptionFields {
  readonly namespace?: string;
  readonly key?: string;
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
  readonly from_revision?: number;
  readonly lease?: number;
  readonly lease_only?: boolean;
  readonly progress_ms?: number;
}

export const callCommands: readonly ClientCommand[] = [txn, call];
