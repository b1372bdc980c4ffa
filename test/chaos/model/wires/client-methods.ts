/** Carries out requests with the methods that a program would use. Other requests go through `kv.call`. */
import {
  type CallOptions,
  type Entry,
  indexRange,
  type KvClient,
  type OperationName,
  type Page,
  type ReadOptions,
  type ReplyOf,
  type RequestOf,
  type WriteConditions,
} from '@kvstore/client';
import { JSON_TYPE, type WireEntry } from '../values.ts';
import { CallError } from './wire.ts';

type Methods = {
  readonly [Name in OperationName]?: (
    kv: KvClient,
    request: RequestOf<Name>,
    options: CallOptions,
  ) => Promise<ReplyOf<Name>>;
};

/** Larger values are written as streams. */
const STREAMED_LENGTH = 500_000;

export const CLIENT_METHODS: Methods = {
  async Get(kv, request, options) {
    return wireEntryOf(found(await kv.get(request.key ?? '', readOptionsOf(request, options))));
  },
  Put(kv, { key = '', value = '', conditions, ...expiry }, options) {
    const all = {
      ...options,
      ...conditionsOf(conditions),
      ...expiryOf(expiry),
      ...(expiry.keep_ttl && { ttl: 'keep' as const }),
    };
    if (value.length < STREAMED_LENGTH) return kv.put(key, JSON.parse(value), all);
    return kv.putStream(key, new Blob([value], { type: JSON_TYPE }), all);
  },
  async Delete(kv, { key = '', conditions }, options) {
    return { existed: await kv.delete(key, { ...options, ...conditionsOf(conditions) }) };
  },
  Patch: (kv, { key = '', patch }, options) => kv.patch(key, JSON.parse(patch), options),
  async SetTtl(kv, { key = '', ttl_seconds: ttl }, options) {
    found(await kv.expire(key, ttl || null, options));
    return {};
  },
  async DeleteRange(kv, { prefix = '' }, options) {
    return { deleted: await kv.deleteRange(prefix, options) };
  },
  async List(kv, request, options) {
    const { prefix = '', limit = 100, cursor, reverse = false } = request;
    const read = readOptionsOf(request, options);
    if (request.count_only) return { count: await kv.count(prefix, read) };
    const paging = { ...read, limit, cursor, reverse };
    if (request.keys_only) return pageOf(await kv.keysPage(prefix, paging), (key) => ({ key }));
    return pageOf(await kv.listPage(prefix, paging), wireEntryOf);
  },
  async IndexQuery(kv, request, options) {
    const { name, prefix = '', eq = [], limit = 100, cursor, reverse = false } = request;
    const read = { ...readOptionsOf(request, options), prefix };
    const match = eq.length === 0 ? indexRange() : eq;
    if (request.count_only) return { count: await kv.countMatches(name, match, read) };
    return pageOf(await kv.findPage(name, match, { ...read, limit, cursor, reverse }), wireEntryOf);
  },
  async History(kv, { key = '', limit }, options) {
    const entries = [];
    for await (const entry of kv.history(key, options)) {
      entries.push({ ...wireEntryOf(entry), ...(entry.removed && { removed: entry.removed }) });
      if (entries.length === limit) break;
    }
    return { entries };
  },
  async Usage(kv, { prefix }, options) {
    const { keys, bytes, revision } = await kv.usage(prefix, options);
    return { keys, bytes, revision };
  },
  async Aggregate(kv, { prefix = '', field = '', revision: at }, options) {
    const read = { ...options, field, ...(at && { revision: at }) };
    const { count, sum = 0, revision } = await kv.aggregate(prefix, read);
    return { count, sum, revision };
  },
  async Traverse(kv, { index, start = [], follow, prefix = '' }, options) {
    const {
      nodes,
      revision,
      truncatedBy = '',
    } = await kv.traverse(index, start, { ...options, follow, prefix });
    return {
      nodes: nodes.map(({ id, depth }) => ({ id: String(id), depth })),
      revision,
      truncated_by: truncatedBy,
    };
  },
  async Transaction(kv, request, options) {
    const { operations: [only] = [], compare = [], failure = [] } = request;
    if (only?.type === 'add') {
      const number = await kv.increment(only.key ?? '', only.by, options);
      return { succeeded: true, results: [{ number }] };
    }
    const hasOnlyChecks = compare.every(
      ({ target, op }) => target === 'mod_revision' && op === 'equal',
    );
    if (hasOnlyChecks && failure.length === 0) return commit(kv, request, options);
    return kv.call('Transaction', request, options);
  },
};

async function commit(
  kv: KvClient,
  { compare = [], success = [] }: RequestOf<'Transaction'>,
  options: CallOptions,
): Promise<ReplyOf<'Transaction'>> {
  const atomic = kv.atomic();
  for (const { key = '', number = 0 } of compare) atomic.check({ key, revision: number });
  for (const { type, key = '', value = '', by, ...expiry } of success) {
    if (type === 'put') atomic.set(key, JSON.parse(value), expiryOf(expiry));
    else if (type === 'add') atomic.add(key, by);
    else if (type === 'get') atomic.get(key);
    else atomic.delete(key);
  }
  const committed = await atomic.commit(options);
  const results = (committed.ok ? committed.results : []).map(({ entry, ...result }) => ({
    ...result,
    ...(entry && { entry: committedEntryOf(entry) }),
  }));
  return { succeeded: committed.ok, revision: committed.revision, results };
}

/** A transaction that was applied succeeds even if a large value cannot be read afterwards. */
function committedEntryOf(entry: Entry): WireEntry {
  return entry.hasValue ? wireEntryOf(entry) : { ...metadataOf(entry), omitted_bytes: entry.size };
}

export function wireEntryOf(entry: Entry): WireEntry {
  return { ...metadataOf(entry), value: entry.text() };
}

function metadataOf({ key, version, revision, createRevision }: Entry): WireEntry {
  return { key, version, mod_revision: revision, create_revision: createRevision };
}

function found<T>(result: T | false | undefined): T {
  if (!result) throw new CallError('KEY_NOT_FOUND', `the result is ${String(result)}`);
  return result;
}

function pageOf<Item>(
  { items, revision, nextCursor }: Page<Item>,
  convert: (item: Item) => WireEntry,
) {
  return { entries: items.map(convert), revision, ...(nextCursor && { next_cursor: nextCursor }) };
}

function expiryOf({ ttl_seconds: ttl, lease }: Pick<RequestOf<'Put'>, 'ttl_seconds' | 'lease'>) {
  return { ...(ttl && { ttl }), ...(lease && { lease }) };
}

function conditionsOf(conditions: RequestOf<'Put'>['conditions'] = {}): WriteConditions {
  const { exists, version, mod_revision_in: [revision] = [] } = conditions;
  if (exists !== undefined) return { ifExists: exists };
  if (version !== undefined) return { ifVersion: version };
  return revision === undefined ? {} : { ifRevision: revision };
}

function readOptionsOf(request: RequestOf<'Get'>, options: CallOptions): ReadOptions {
  const { consistency, min_revision: minRevision, revision } = request;
  return {
    ...options,
    ...(consistency && { consistency }),
    ...(minRevision && { minRevision }),
    ...(revision && { revision }),
  };
}
