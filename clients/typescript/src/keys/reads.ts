/**
 * The reads of single keys. The store omits a large value from its entry, so such a value is fetched
 * separately, unless `omitLarge` is set.
 */
import type { CallContext } from '../calls/call-context.ts';
import { buildGetItem } from '../calls/single-keys.ts';
import type { ReplyOf } from '../http/operation-call.ts';
import { checkArray, checkName, checkOptions } from '../model/checks.ts';
import type { Entry, JsonEntry } from '../model/entry.ts';
import {
  type CallOptions,
  callOptionsOf,
  HISTORY_RULES,
  READ_RULES,
  type ReadOptions,
} from '../model/options.ts';

export type HistoryOptions = CallOptions & Pick<ReadOptions, 'omitLarge'>;

export function get<Value>(
  context: CallContext,
  key: string,
  options: ReadOptions = {},
): Promise<Entry<Value> | undefined> {
  return context.observe('Get', key, options, () => read<Value>(context, key, options));
}

export function getMany<Value>(
  context: CallContext,
  keys: readonly string[],
  options: ReadOptions = {},
): Promise<(Entry<Value> | undefined)[]> {
  return context.observe('BatchGet', undefined, options, () => {
    checkArray(keys, 'keys');
    // The keys then share one call of a token function.
    const caller = context.ofCaller();
    return Promise.all(Array.from(keys, (key) => read<Value>(caller, key, options)));
  });
}

export async function getStream(
  context: CallContext,
  key: string,
  options: ReadOptions,
): Promise<ReadableStream<Uint8Array> | undefined> {
  checkOptions(options, READ_RULES);
  return (await get(context, key, { ...options, omitLarge: true }))?.stream();
}

export async function* history<Value>(
  context: CallContext,
  key: string,
  options: HistoryOptions,
): AsyncGenerator<Entry<Value>, void, undefined> {
  checkName(key, 'the key');
  checkOptions(options, HISTORY_RULES);
  let cursor: string | undefined = '';
  while (cursor !== undefined) {
    const page: ReplyOf<'History'> = await context.call(
      'History',
      { key, cursor },
      callOptionsOf(options),
    );
    const { entries = [], next_cursor } = page;
    for (const json of entries) yield await context.entryOf<Value>(json as JsonEntry, options);
    cursor = next_cursor;
  }
}

async function read<Value>(
  context: CallContext,
  key: string,
  options: ReadOptions,
): Promise<Entry<Value> | undefined> {
  const item = buildGetItem(context.targetOf(key), options);
  const { order, gets } = context.pipeline;
  const reading = order.run(context.claimToRead(key), item.options, () =>
    gets.run(item, context.credentials),
  );
  const entry = (await reading) as Entry<Value> | undefined;
  return entry === undefined || entry.hasValue ? entry : context.withLargeValue(entry, options);
}
