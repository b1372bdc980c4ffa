/** Reads of many entries: listings, index queries, the history of a key, and the change feed. */
import type { ReplyOf, RequestOf } from '@kvstore/client';
import type { Caller, Result } from '../callers/caller.ts';
import { watchedEventOf } from '../callers/watcher.ts';
import { reads, writes } from '../people.ts';
import type { State } from '../rules/change-log.ts';
import type { StoredEntry } from '../rules/change.ts';
import { difference } from '../rules/difference.ts';
import { eventOf } from '../rules/watches.ts';
import { byCreation, COLORS, CREATION_INDEX, documentOf, indexOf, seenOf } from '../values.ts';
import { drawIndexedPrefix, drawKey, drawPrefix, drawReadLevel } from './choices.ts';
import { deleteKey, putKey } from './single-keys.ts';

type Paging = Pick<RequestOf<'List'>, 'limit' | 'cursor' | 'reverse' | 'keys_only' | 'count_only'>;

const PAGES_MAX = 3;

export function list(caller: Caller): Promise<void> {
  const prefix = drawPrefix(caller);
  return readPages(
    caller,
    (fields) => caller.send('List', { prefix, ...fields }, [reads(prefix)]),
    (state) => state.list(prefix),
  );
}

export function queryIndex(caller: Caller): Promise<void> {
  const prefix = drawIndexedPrefix(caller);
  if (prefix.startsWith(CREATION_INDEX.prefix) && caller.dice.oneIn(2))
    return queryByCreation(caller, prefix);
  const color = caller.dice.pick(COLORS);
  const query = { name: indexOf(prefix)!, eq: [color], prefix };
  return readPages(
    caller,
    (fields) => caller.send('IndexQuery', { ...query, ...fields }, [reads(prefix)]),
    (state) => state.list(prefix).filter(({ value }) => documentOf(value)?.color === color),
  );
}

function queryByCreation(caller: Caller, prefix: string): Promise<void> {
  const query = { name: CREATION_INDEX.name, prefix };
  return readPages(
    caller,
    (fields) => caller.send('IndexQuery', { ...query, ...fields }, [reads(prefix)]),
    (state) => state.list(prefix).sort(byCreation),
  );
}

/** Counts the entries, or reads their first pages, which must all show one revision. */
async function readPages(
  caller: Caller,
  send: (fields: Paging) => Promise<Result<ReplyOf<'IndexQuery'>>>,
  select: (state: State) => readonly StoredEntry[],
): Promise<void> {
  const { dice } = caller;
  const level = drawReadLevel(caller);
  const paging = {
    limit: dice.pick(caller.focus ? [1, 2, 10, 100] : [2, 2, 100, 1_000]),
    reverse: dice.oneIn(2),
    keys_only: dice.oneIn(4),
  };
  const isCount = dice.oneIn(4);
  const { call, reply } = await send({
    ...level.fields,
    ...(isCount ? { count_only: true } : paging),
  });
  if (reply === undefined) return;
  const entries = [...(reply.entries ?? [])];
  let cursor = reply.next_cursor;
  for (let pages = 1; cursor && pages < PAGES_MAX; pages++) {
    if (caller.focus !== undefined) await writeBetweenPages(caller);
    const { reply: page } = await send({ ...level.fields, ...paging, cursor });
    if (page === undefined) break;
    entries.push(...(page.entries ?? []));
    cursor = page.next_cursor;
  }
  const { count = 0 } = reply;
  const told = entries.map((entry) => ({
    key: entry.key,
    ...(!paging.keys_only && seenOf(entry)),
  }));
  const mismatch = (state: State) => {
    const stored = paging.reverse ? select(state).toReversed() : select(state);
    if (isCount) return difference(count, stored.length);
    return difference(told, cursor ? stored.slice(0, told.length) : stored);
  };
  caller.observe(call, { ...level.at(reply.revision), mismatch });
}

async function writeBetweenPages(caller: Caller): Promise<void> {
  const key = drawKey(caller);
  if (!caller.scene.rights.allows(caller.person, writes(key))) return;
  await (caller.dice.oneIn(2) ? putKey(caller, key) : deleteKey(caller, key));
}

export async function history(caller: Caller): Promise<void> {
  const key = drawKey(caller);
  const limit = 4;
  const { call, reply } = await caller.send('History', { key, limit }, [reads(key)]);
  if (reply === undefined) return;
  const told = (reply.entries ?? [])
    .filter(({ mod_revision: revision = 0 }) => revision > caller.scene.base)
    .map((each) => ({
      revision: each.mod_revision,
      type: each.removed ?? 'put',
      entry: each.removed ? undefined : seenOf(each),
    }));
  const mismatch = ({ log, revision }: State) => {
    const stored = log.changesOf(key).filter((change) => change.revision <= revision);
    const length = reply.next_cursor ? Math.max(reply.entries?.length ?? 0, 1) : limit;
    return difference(told, stored.toReversed().slice(0, length));
  };
  caller.observe(call, { revision: reply.revision, mismatch });
}

export async function feed(caller: Caller): Promise<void> {
  const { dice, scene, revision: known } = caller;
  const prefix = drawPrefix(caller);
  const after = caller.focus
    ? caller.drawRecentRevision()
    : scene.base + dice.below(known - scene.base + 1);
  const request = { prefix, after: String(after), limit: 10 };
  const { call, reply } = await caller.send('Changes', request, [reads(prefix)]);
  if (reply === undefined) return;
  const told = (reply.changes ?? []).map((change) => watchedEventOf(change));
  const mismatch = ({ log }: State) => {
    const due = log.changes.filter(
      ({ revision, key }) => revision > after && key.startsWith(prefix),
    );
    // The last page reaches at least the revision that the caller had seen before.
    const lengthMin = reply.more ? 0 : due.filter(({ revision }) => revision <= known).length;
    const events = due
      .slice(0, Math.max(told.length, lengthMin))
      .map((it) => eventOf(log, { prefix, color: undefined }, it));
    return difference(told, events);
  };
  caller.observe(call, { revision: after, weakFrom: after, mismatch });
}
