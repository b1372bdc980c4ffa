/** Reads of many entries: listings, index queries, the history of a key, and the change feed. */
import type { ReplyOf, RequestOf } from '@kvstore/client';
import type { Caller, Result } from '../callers/caller.ts';
import { watchedEventOf } from '../callers/watcher.ts';
import { reads, writes } from '../people.ts';
import { attributionOf } from '../rules/authors.ts';
import type { State } from '../rules/change-log.ts';
import type { StoredEntry } from '../rules/change.ts';
import { difference } from '../rules/difference.ts';
import { eventOf } from '../rules/watches.ts';
import {
  byColor,
  drawColorBounds,
  drawOpenKeyBounds,
  folderOf,
  hasColorWithin,
  isWithin,
} from '../selections.ts';
import {
  byCreation,
  COLORS,
  CREATION_INDEX,
  documentOf,
  indexOf,
  seenOf,
  type WireEntry,
} from '../values.ts';
import {
  drawDelimiter,
  drawIndexedPrefix,
  drawKey,
  drawPrefix,
  drawPresentLevel,
  drawReadLevel,
} from './choices.ts';
import { deleteKey, putKey } from './single-keys.ts';
import { learnTime } from './times.ts';

type Paging = Pick<RequestOf<'List'>, 'limit' | 'cursor' | 'reverse' | 'keys_only' | 'count_only'>;

interface Listing {
  readonly send: (fields: Paging) => Promise<Result<ReplyOf<'List'>>>;
  readonly select: (state: State) => readonly StoredEntry[];
  /** Set if the listing has other names than the selected keys. It gets those in the listing's order. */
  readonly namesOf?: (keys: readonly string[]) => readonly string[];
  readonly isCountable?: boolean;
}

const PAGES_MAX = 3;

export function list(caller: Caller): Promise<void> {
  const { dice } = caller;
  const prefix = drawPrefix(caller);
  const bounds = dice.oneIn(3) ? drawOpenKeyBounds(dice, prefix) : {};
  const listing = (more: RequestOf<'List'> = {}): Listing => ({
    send: (fields) =>
      caller.send('List', { prefix, ...bounds, ...more, ...fields }, [reads(prefix)]),
    select: (state) => state.list(prefix).filter(({ key }) => isWithin(key, bounds)),
  });
  const kind = dice.oneIn(4) ? dice.pick(['folders', 'samples']) : 'entries';
  if (kind === 'folders') {
    const delimiter = drawDelimiter(caller);
    const namesOf = (keys: readonly string[]) => [
      ...new Set(keys.map((key) => folderOf(key, prefix, delimiter) ?? key)),
    ];
    return readPages(caller, { ...listing({ delimiter }), namesOf });
  }
  if (kind === 'entries') return readPages(caller, listing());
  const every = dice.pick([2, 3, 7]);
  const namesOf = (keys: readonly string[]) => keys.filter((_key, i) => i % every === 0);
  return readPages(caller, { ...listing({ every }), namesOf, isCountable: false });
}

export function queryIndex(caller: Caller): Promise<void> {
  const { dice } = caller;
  const prefix = drawIndexedPrefix(caller);
  const query = (request: RequestOf<'IndexQuery'>, select: (all: StoredEntry[]) => StoredEntry[]) =>
    readPages(caller, {
      send: (fields) =>
        caller.send('IndexQuery', { prefix, ...request, ...fields }, [reads(prefix)]),
      select: (state) => select(state.list(prefix)),
    });
  if (prefix.startsWith(CREATION_INDEX.prefix) && dice.oneIn(2))
    return query({ name: CREATION_INDEX.name }, (all) => all.sort(byCreation));
  const name = indexOf(prefix)!;
  if (dice.oneIn(3)) {
    const colors = drawColorBounds(dice);
    return query({ name, ...colors }, (all) =>
      all.filter((it) => hasColorWithin(it, colors)).sort(byColor),
    );
  }
  const color = dice.pick(COLORS);
  return query({ name, eq: [color] }, (all) =>
    all.filter(({ value }) => documentOf(value)?.color === color),
  );
}

/** Counts the entries, or reads their first pages. All pages, and GraphQL's count beside each, must show one state. */
async function readPages(
  caller: Caller,
  { send, select, namesOf, isCountable = true }: Listing,
): Promise<void> {
  const { dice, focus } = caller;
  const level = drawReadLevel(caller);
  const withTotal = caller.usesGraphql && focus !== undefined && dice.oneIn(2);
  const paging = {
    limit: dice.pick(focus ? [1, 2, 10, 100] : [2, 2, 100, 1_000]),
    reverse: dice.oneIn(2),
    keys_only: namesOf !== undefined || dice.oneIn(4),
    ...(withTotal && { with_total: true }),
  };
  const isCount = isCountable && dice.oneIn(4);
  const { call, reply } = await send({
    ...level.fields,
    ...(isCount ? { count_only: true } : paging),
  });
  if (reply === undefined) return;
  const pages = [reply];
  let cursor = reply.next_cursor;
  while (cursor && pages.length < PAGES_MAX) {
    if (focus !== undefined) await writeBetweenPages(caller);
    const { reply: page } = await send({ ...level.fields, ...paging, cursor });
    if (page === undefined) break;
    pages.push(page);
    cursor = page.next_cursor;
  }
  const counts = isCount || withTotal ? pages.map(({ count = 0 }) => count) : [];
  const told = pages
    .flatMap((page) => entriesAndFolders(page, paging.reverse))
    .map((entry) => ({ key: entry.key, ...(!paging.keys_only && seenOf(entry)) }));
  const mismatch = (state: State) => {
    const ordered = paging.reverse ? select(state).toReversed() : select(state);
    const stored = namesOf?.(ordered.map(({ key }) => key)).map((key) => ({ key })) ?? ordered;
    const wrongCount = difference(
      counts,
      counts.map(() => stored.length),
      'counts',
    );
    if (isCount) return wrongCount;
    return difference(told, cursor ? stored.slice(0, told.length) : stored) ?? wrongCount;
  };
  caller.observe(call, { ...level.at(reply.revision), mismatch });
}

function entriesAndFolders(
  { entries = [], prefixes = [] }: ReplyOf<'List'>,
  reverse: boolean,
): readonly WireEntry[] {
  if (prefixes.length === 0) return entries;
  const names = [...entries.map(({ key = '' }) => key), ...prefixes].toSorted();
  return (reverse ? names.toReversed() : names).map((key) => ({ key }));
}

async function writeBetweenPages(caller: Caller): Promise<void> {
  const key = drawKey(caller);
  if (!caller.scene.rights.allows(caller.person, writes(key))) return;
  await (caller.dice.oneIn(2) ? putKey(caller, key) : deleteKey(caller, key));
}

export async function history(caller: Caller): Promise<void> {
  const key = drawKey(caller);
  const level = drawPresentLevel(caller);
  const request = { key, limit: 4, ...level.fields };
  const { call, reply } = await caller.send('History', request, [reads(key)]);
  if (reply === undefined) return;
  const pages = [reply];
  // A weak read may get its next page from a storage that lags further.
  if (reply.next_cursor && level.at(undefined).weakFrom === undefined) {
    const next = await caller.send('History', { ...request, cursor: reply.next_cursor }, [
      reads(key),
    ]);
    if (next.reply !== undefined) pages.push(next.reply);
  }
  const entries = pages.flatMap((page) => page.entries ?? []);
  const told = entries
    .filter(({ mod_revision: revision = 0 }) => revision > caller.scene.base)
    .map((each) => ({
      revision: each.mod_revision,
      type: each.removed ?? 'put',
      attribution: attributionOf(each),
      entry: each.removed ? undefined : seenOf(each),
    }));
  const length = pages.at(-1)?.next_cursor
    ? Math.max(entries.length, 1)
    : request.limit * pages.length;
  const mismatch = ({ log, revision }: State) => {
    const stored = log.changesOf(key).filter((change) => change.revision <= revision);
    const versions = stored.toReversed().slice(0, length);
    return difference(
      told,
      versions.map((it) => ({ ...it, attribution: attributionOf(it) })),
    );
  };
  caller.observe(call, { ...level.at(reply.revision), mismatch });
}

export async function feed(caller: Caller): Promise<void> {
  const { dice, scene, revision: known } = caller;
  const prefix = drawPrefix(caller);
  const drawn = caller.focus
    ? caller.drawRecentRevision()
    : scene.base + dice.below(known - scene.base + 1);
  const startTime = dice.oneIn(4) ? caller.knownTime : undefined;
  const after = startTime?.revision ?? drawn;
  // A put beside the request ends its wait.
  const waits = caller.focus && scene.rights.allows(caller.person, writes(prefix)) && dice.oneIn(2);
  const request = {
    prefix,
    ...(startTime ? { time: startTime.time } : { after: String(after) }),
    limit: 10,
    ...(waits && { wait_seconds: 1, only_namespace: 'default' }),
  };
  const [{ call, reply }] = await Promise.all([
    caller.send('Changes', request, [reads(prefix)]),
    waits && putKey(caller, drawKey(caller)),
  ]);
  if (reply === undefined) return;
  const told = (reply.changes ?? []).map((change) => ({
    ...watchedEventOf(change),
    attribution: attributionOf(change),
  }));
  const mismatch = ({ log }: State) => {
    const due = log.changes.filter(
      ({ revision, key }) => revision > after && key.startsWith(prefix),
    );
    // The last page reaches at least the revision that the caller had seen before.
    const lengthMin = reply.more ? 0 : due.filter(({ revision }) => revision <= known).length;
    const events = due.slice(0, Math.max(told.length, lengthMin)).map((it) => ({
      ...eventOf(log, { prefix, color: undefined }, it),
      attribution: attributionOf(it),
    }));
    return difference(told, events);
  };
  caller.observe(call, { revision: after, weakFrom: after, mismatch });
  const changedAt = reply.changes?.at(-1)?.time;
  if (changedAt !== undefined) await learnTime(caller, changedAt);
}
