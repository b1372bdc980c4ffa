/** The reading methods of the client that name no revision: iterators, collections, `getMany` and `getStream`. */
import { text } from 'node:stream/consumers';
import type { Entry, KvClient, ReadOptions } from '@kvstore/client';
import { z } from 'zod';
import type { Caller } from '../callers/caller.ts';
import { reads } from '../people.ts';
import type { State } from '../rules/change-log.ts';
import type { StoredEntry } from '../rules/change.ts';
import { difference } from '../rules/difference.ts';
import { COLORS, digestOf, documentOf, indexOf, seenOf } from '../values.ts';
import { readOptionsOf, wireEntryOf } from '../wires/client-methods.ts';
import { drawIndexedPrefix, drawKey, drawKeys, drawReadLevel, LINEARIZABLE } from './choices.ts';
import { claimSnapshot } from './single-keys.ts';

interface Reader {
  readonly read: (kv: KvClient, options: ReadOptions) => Promise<unknown>;
  /** Gets all entries of the prefix. */
  readonly expected: (entries: readonly StoredEntry[]) => unknown;
}

const DOCUMENT = z.object({ id: z.string(), color: z.enum(COLORS) });
const KEYS_MAX = 8;

export async function iterate(caller: Caller): Promise<void> {
  const prefix = drawIndexedPrefix(caller);
  const [name, { read, expected }] = caller.dice.pick(Object.entries(readersOf(caller, prefix)));
  // Without a revision in the answer, a weak read would have to be compared with every state of the run.
  const drawn = drawReadLevel(caller);
  const level = (drawn.fields.revision ?? drawn.fields.time) === undefined ? LINEARIZABLE : drawn;
  const intent = { name, request: { prefix, ...level.fields }, needs: [reads(prefix)] };
  const { call, reply } = await caller.use(intent, (kv, options) =>
    read(kv, readOptionsOf(level.fields, options)),
  );
  if (reply === undefined) return;
  const mismatch = (state: State) => difference(reply, expected(state.list(prefix)));
  caller.observe(call, { ...level.at(undefined), mismatch });
}

function readersOf({ dice }: Caller, prefix: string): Record<string, Reader> {
  const [index, color] = [indexOf(prefix)!, dice.pick(COLORS)];
  const order = { limit: dice.pick([1, 5, 100]), reverse: dice.oneIn(2) };
  const all = (entries: readonly StoredEntry[]) =>
    (order.reverse ? entries.toReversed() : entries).slice(0, order.limit);
  const ofColor = (entries: readonly StoredEntry[]) =>
    entries.filter(({ value }) => documentOf(value)?.color === color);
  const found = (entries: readonly StoredEntry[]) => all(ofColor(entries));
  const first = (entries: readonly StoredEntry[]) => ofColor(entries).slice(0, 1);
  const plain = (entry: Entry) => ({ key: entry.key, ...seenOf(wireEntryOf(entry)) });
  const relative = (entry: Entry) => ({ ...plain(entry), key: prefix + entry.key });
  const collectionOf = (kv: KvClient) => kv.collection(prefix, DOCUMENT);
  return {
    list: {
      read: (kv, options) => Array.fromAsync(kv.list(prefix, { ...options, ...order }), plain),
      expected: all,
    },
    keys: {
      read: (kv, options) => Array.fromAsync(kv.keys(prefix, { ...options, ...order })),
      expected: (entries) => all(entries).map(({ key }) => key),
    },
    find: {
      read: (kv, options) =>
        Array.fromAsync(kv.find(index, color, { ...options, ...order, prefix }), plain),
      expected: found,
    },
    findOne: {
      read: async (kv, options) =>
        [(await kv.findOne(index, color, { ...options, prefix })) ?? []].flat().map(plain),
      expected: first,
    },
    'collection.find': {
      read: (kv, options) =>
        Array.fromAsync(collectionOf(kv).find(index, color, { ...options, ...order }), relative),
      expected: found,
    },
    'collection.findPage': {
      async read(kv, options) {
        const page = await collectionOf(kv).findPage(index, color, { ...options, limit: 100 });
        // A page that is not the last one may end anywhere.
        return page.nextCursor ? undefined : page.items.map(relative);
      },
      expected: ofColor,
    },
    'collection.findOne': {
      read: async (kv, options) =>
        [(await collectionOf(kv).findOne(index, color, options)) ?? []].flat().map(relative),
      expected: first,
    },
    'collection.countMatches': {
      read: (kv, options) => collectionOf(kv).countMatches(index, color, options),
      expected: (entries) => ofColor(entries).length,
    },
  };
}

/** Each key is read by itself. */
export async function getMany(caller: Caller): Promise<void> {
  const keys = drawKeys(caller, KEYS_MAX);
  const intent = { name: 'getMany', request: { keys }, needs: keys.map(reads) };
  const { call, reply } = await caller.use(intent, (kv, options) => kv.getMany(keys, options));
  if (reply === undefined) return;
  for (const [i, key] of keys.entries()) {
    const entry = reply[i];
    claimSnapshot(caller, call, new Map([[key, seenOf(entry && wireEntryOf(entry))]]));
  }
}

export async function getStream(caller: Caller): Promise<void> {
  const key = drawKey(caller);
  const intent = { name: 'getStream', request: { key }, needs: [reads(key)] };
  const { call, reply: after } = await caller.use(intent, async (kv, options) => {
    const stream = await kv.getStream(key, options);
    return stream ? { value: digestOf(await text(stream)) } : { modRevision: 0 };
  });
  if (after === undefined) return;
  caller.claim(
    { call, keys: [key], plan: () => ({ success: [{ kind: 'get', key }] }) },
    { changed: false, steps: [{ after }] },
  );
}
