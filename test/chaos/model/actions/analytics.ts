/** Reads that compute something from many keys. */
import type { Figures } from '@kvstore/client';
import type { Caller } from '../callers/caller.ts';
import { reads } from '../people.ts';
import type { State } from '../rules/change-log.ts';
import type { StoredEntry } from '../rules/change.ts';
import { difference } from '../rules/difference.ts';
import { folderOf } from '../selections.ts';
import { bytesOf, COLORS, type Document, documentOf, indexOf } from '../values.ts';
import {
  drawDelimiter,
  drawIndexedPrefix,
  drawPrefix,
  drawReadLevel,
  LINEARIZABLE,
} from './choices.ts';

const GROUPS_DEFAULT = 100;

export async function usage(caller: Caller): Promise<void> {
  const { dice } = caller;
  const [prefix, level] = [drawPrefix(caller), drawReadLevel(caller)];
  const grouping = dice.oneIn(2) ? { delimiter: drawDelimiter(caller), limit: 3 } : undefined;
  const request = { prefix, ...level.fields, ...grouping, paged: dice.oneIn(2) };
  const { call, reply } = await caller.send('Usage', request, [reads(prefix)]);
  // A paged scan that runs out of time has covered an unknown part.
  if (reply === undefined || reply.next_cursor) return;
  const { keys = 0, bytes = 0, groups = [] } = reply;
  const mismatch = (state: State) => {
    const entries = state.list(prefix);
    const nameOf = ({ key }: StoredEntry) =>
      (grouping && folderOf(key, prefix, grouping.delimiter)) ?? key;
    const byName = Map.groupBy(entries, nameOf);
    // Groups of equal size may come in any order.
    const sizes = Array.from(byName.values(), (group) => usageOf(group).bytes).sort(
      (a, b) => b - a,
    );
    return difference(
      {
        keys,
        bytes,
        sizes: groups.map((it) => it.bytes),
        groups: groups.map((it) => ({ keys: it.keys, bytes: it.bytes })),
      },
      {
        ...usageOf(entries),
        sizes: sizes.slice(0, grouping?.limit ?? GROUPS_DEFAULT),
        groups: groups.map(({ name = '' }) => usageOf(byName.get(name) ?? [])),
      },
    );
  };
  caller.observe(call, { ...level.at(reply.revision), mismatch });
}

/** Nobody with a role may list a whole namespace, so such a person sees none. */
export async function namespaces(caller: Caller): Promise<void> {
  // GraphQL names no revision for this answer, so the read stays linearizable.
  const request = caller.dice.oneIn(2)
    ? {}
    : ({ consistency: 'lease', min_revision: caller.revision } as const);
  const { call, reply } = await caller.send('Namespaces', request, []);
  if (reply === undefined) return;
  const { keys = 0, bytes = 0 } = reply.namespaces?.find(({ name }) => name === 'default') ?? {};
  if (caller.scene.rights.hasRoles) {
    if (keys > 0) caller.report('rights', 'a forbidden namespace was listed');
    return;
  }
  caller.observe(call, {
    revision: reply.revision,
    mismatch: (state) => difference({ keys, bytes }, usageOf(state.list(''))),
  });
}

export async function aggregate(caller: Caller): Promise<void> {
  const { dice } = caller;
  const [prefix, level, isGrouped] = [drawPrefix(caller), drawReadLevel(caller), dice.oneIn(2)];
  const request = {
    prefix,
    field: '/amount',
    ...level.fields,
    ...(isGrouped && { group_by: '/color' }),
    paged: dice.oneIn(2),
  };
  const { call, reply } = await caller.send('Aggregate', request, [reads(prefix)]);
  if (reply === undefined || reply.next_cursor) return;
  const toldOf = ({ count = 0, sum = 0, min = 0, max = 0 }: Partial<Figures>) => ({
    count,
    sum,
    min,
    max,
  });
  const groups = (reply.groups ?? []).map((it) => ({ group: it.group, ...toldOf(it) }));
  const mismatch = (state: State) => {
    const documents = documentsOf(state, prefix);
    const stored = (isGrouped ? COLORS : [])
      .map((color) => ({
        group: JSON.stringify(color),
        ...figuresOf(documents.filter((it) => it.color === color)),
      }))
      .filter(({ count }) => count > 0);
    return difference({ ...toldOf(reply), groups }, { ...figuresOf(documents), groups: stored });
  };
  caller.observe(call, { ...level.at(reply.revision), mismatch });
}

export async function traverse(caller: Caller): Promise<void> {
  const { dice } = caller;
  const prefix = drawIndexedPrefix(caller);
  const level = caller.focus ? drawReadLevel(caller) : LINEARIZABLE;
  const start: string = dice.pick(COLORS);
  const bounds = dice.pick<{ depth?: number; limit?: number }>([{}, { depth: 1 }, { limit: 2 }]);
  const request = {
    index: indexOf(prefix)!,
    start: [start],
    follow: '/next',
    prefix,
    ...bounds,
    ...level.fields,
  };
  const { call, reply } = await caller.send('Traverse', request, [reads(prefix)]);
  // A traversal that runs out of time says so.
  if (reply === undefined || reply.truncated_by === 'time') return;
  const ids = [...new Set(reply.nodes?.map(({ id = '' }) => id))];
  const told = (reply.nodes ?? []).map(({ depth = 0 }) => depth);
  const mismatch = (state: State) => {
    const edges = documentsOf(state, prefix);
    const depths = new Map([[start, 0]]);
    for (const [node, depth] of depths) {
      if (depth === bounds.depth) break;
      for (const { color, next } of edges) {
        if (color === node && !depths.has(next)) depths.set(next, depth + 1);
      }
    }
    // A limit may cut off any of the nodes of one depth.
    const nearest = [...depths.values()].slice(0, bounds.limit);
    return (
      difference(told, nearest, 'depths') ??
      difference(
        told,
        ids.map((id) => depths.get(id)),
        'depths',
      )
    );
  };
  caller.observe(call, { ...level.at(reply.revision), mismatch });
}

function usageOf(entries: readonly StoredEntry[]) {
  const sizes = entries.map(({ key, value }) => key.length + bytesOf(value));
  return { keys: sizes.length, bytes: sumOf(sizes) };
}

function figuresOf(documents: readonly Document[]): Required<Figures> {
  const amounts = documents.map(({ amount }) => amount).sort((a, b) => a - b);
  return {
    count: amounts.length,
    sum: sumOf(amounts),
    min: amounts[0] ?? 0,
    max: amounts.at(-1) ?? 0,
  };
}

function documentsOf(state: State, prefix: string): Document[] {
  return state.list(prefix).flatMap(({ value }) => documentOf(value) ?? []);
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0);
}
