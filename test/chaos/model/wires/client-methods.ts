/** Carries out requests with the methods that a program would use. Other requests go through `kv.call`. */
import {
  type CallOptions,
  type Entry,
  indexRange,
  type KeyRange,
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

/** The fields for which the method of an operation has no option. */
const FIELDS_WITHOUT_OPTION: {
  readonly [Name in OperationName]?: readonly (keyof RequestOf<Name>)[];
} = {
  Aggregate: ['consistency'],
  History: ['consistency', 'cursor'],
  List: ['delimiter', 'every'],
  Patch: ['ttl_seconds'],
  Revisions: ['consistency', 'cursor'],
  SetTtl: ['conditions'],
  Usage: ['consistency'],
};

/** Undefined if no method can express the request. The methods use the default namespace. */
export function methodFor<Name extends OperationName>(
  name: Name,
  request: RequestOf<Name>,
): Methods[Name] | undefined {
  const { conditions } = request as RequestOf<'Put'>;
  if (conditions?.mod_revision_not_in && name !== 'Delete') return undefined;
  const lacking = ['namespace', ...(FIELDS_WITHOUT_OPTION[name] ?? [])];
  return lacking.some((field) => field in request) ? undefined : CLIENT_METHODS[name];
}

const CLIENT_METHODS: Methods = {
  async Get(kv, request, options) {
    return wireEntryOf(found(await kv.get(request.key ?? '', readOptionsOf(request, options))));
  },
  Put(kv, { key = '', value = '', conditions, message, ...expiry }, options) {
    const all = {
      ...options,
      message,
      ...conditionsOf(conditions),
      ...expiryOf(expiry),
    };
    if (value.length < STREAMED_LENGTH) return kv.put(key, JSON.parse(value), all);
    return kv.putStream(key, new Blob([value], { type: JSON_TYPE }), all);
  },
  async Delete(kv, request, options) {
    const { key = '', conditions, strict, message } = request;
    if (!strict && !conditions?.mod_revision_not_in)
      return {
        existed: await kv.delete(key, { ...options, message, ...conditionsOf(conditions) }),
      };
    // As in REST, only a strict delete says whether the key existed.
    return { ...(await kv.call('Delete', { ...request, strict: true }, options)), existed: true };
  },
  Patch: (kv, { key = '', patch, conditions, message }, options) =>
    kv.patch(key, JSON.parse(patch), { ...options, message, ...conditionsOf(conditions) }),
  async SetTtl(kv, { key = '', ttl_seconds: ttl, message }, options) {
    found(await kv.expire(key, ttl || null, { ...options, message }));
    return {};
  },
  async DeleteRange(kv, request, options) {
    return {
      deleted: await kv.deleteRange(rangeOf(request), { ...options, message: request.message }),
    };
  },
  async List(kv, request, options) {
    const { limit = 100, cursor, reverse = false } = request;
    const range = rangeOf(request);
    const read = readOptionsOf(request, options);
    if (request.count_only) return { count: await kv.count(range, read) };
    const paging = { ...read, limit, cursor, reverse };
    if (request.keys_only) return pageOf(await kv.keysPage(range, paging), (key) => ({ key }));
    return pageOf(await kv.listPage(range, paging), wireEntryOf);
  },
  async IndexQuery(kv, request, options) {
    const { name, prefix = '', eq = [], from, to, limit = 100, cursor, reverse = false } = request;
    const read = { ...readOptionsOf(request, options), prefix };
    const match = eq.length === 0 ? indexRange({ ...(from && { from }), ...(to && { to }) }) : eq;
    if (request.count_only) return { count: await kv.countMatches(name, match, read) };
    return pageOf(await kv.findPage(name, match, { ...read, limit, cursor, reverse }), wireEntryOf);
  },
  async History(kv, { key = '', limit }, options) {
    const entries = [];
    for await (const entry of kv.history(key, options)) {
      const { removed, author, message } = entry;
      entries.push({
        ...wireEntryOf(entry),
        ...(removed && { removed }),
        ...(author && { author }),
        ...(message && { message }),
      });
      if (entries.length === limit) break;
    }
    return { entries };
  },
  async Revisions(kv, { prefix = '', limit }, options) {
    const revisions = [];
    for await (const { time: _, changeCount: __, ...revision } of kv.revisions(prefix, options)) {
      revisions.push(revision);
      if (revisions.length === limit) break;
    }
    return { revisions };
  },
  async Usage(kv, request, options) {
    const { prefix, delimiter = '', limit = 0 } = request;
    return kv.usage(prefix, { ...readOptionsOf(request, options), delimiter, limit });
  },
  async Aggregate(kv, request, options) {
    const { prefix = '', field = '', group_by: groupBy = '' } = request;
    const read = { ...readOptionsOf(request, options), field, groupBy };
    const { groups, skipped: _, ...totals } = await kv.aggregate(prefix, read);
    return { ...totals, groups: groups.map((it) => ({ ...it, group: JSON.stringify(it.group) })) };
  },
  async Traverse(kv, request, options) {
    const { index, start = [], follow, prefix = '', depth, limit } = request;
    const bounds = { ...(depth && { depth }), ...(limit && { limit }) };
    const read = { ...readOptionsOf(request, options), ...bounds, follow, prefix };
    const { nodes, revision, truncatedBy = '' } = await kv.traverse(index, start, read);
    return {
      nodes: nodes.map(({ id, depth }) => ({ id: String(id), depth })),
      revision,
      truncated_by: truncatedBy,
    };
  },
  async Transaction(kv, request, options) {
    const { operations: [only] = [], compare = [], failure = [] } = request;
    if (only?.conditions) return kv.call('Transaction', request, options);
    if (only?.type === 'add') {
      const number = await kv.increment(only.key ?? '', only.by, {
        ...options,
        message: request.message,
      });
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
  { if_unchanged: ranges = [], compare = [], success = [], message }: RequestOf<'Transaction'>,
  options: CallOptions,
): Promise<ReplyOf<'Transaction'>> {
  const atomic = kv.atomic();
  for (const { revision = 0, count = 0, ...range } of ranges)
    atomic.checkRange(rangeOf(range), { revision, count });
  for (const { key = '', number = 0 } of compare) atomic.check({ key, revision: number });
  for (const { type, key = '', value = '', by, ...expiry } of success) {
    if (type === 'put') atomic.set(key, JSON.parse(value), expiryOf(expiry));
    else if (type === 'add') atomic.add(key, by);
    else if (type === 'get') atomic.get(key);
    else atomic.delete(key);
  }
  const committed = await atomic.commit({ ...options, message });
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

export function rangeOf({ prefix = '', start, end }: RequestOf<'DeleteRange'>): KeyRange {
  return start || end ? { prefix, ...(start && { start }), ...(end && { end }) } : prefix;
}

function expiryOf({
  ttl_seconds: ttl,
  keep_ttl: keeps,
  lease,
}: Pick<RequestOf<'Put'>, 'ttl_seconds' | 'keep_ttl' | 'lease'>) {
  return { ...(ttl && { ttl }), ...(keeps && { ttl: 'keep' as const }), ...(lease && { lease }) };
}

function conditionsOf(conditions: RequestOf<'Put'>['conditions'] = {}): WriteConditions {
  const { exists, version, mod_revision_in: [revision] = [] } = conditions;
  if (exists !== undefined) return { ifExists: exists };
  if (version !== undefined) return { ifVersion: version };
  return revision === undefined ? {} : { ifRevision: revision };
}

export function readOptionsOf(request: RequestOf<'Get'>, options: CallOptions): ReadOptions {
  const { consistency, min_revision: minRevision, revision, time } = request;
  return {
    ...options,
    ...(consistency && { consistency }),
    ...(minRevision && { minRevision }),
    ...(revision && { revision }),
    ...(time && { time: new Date(time) }),
  };
}
