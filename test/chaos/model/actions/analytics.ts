/** Reads that compute something from many keys. */
import type { Caller } from '../callers/caller.ts';
import { reads } from '../people.ts';
import type { State } from '../rules/change-log.ts';
import { difference } from '../rules/difference.ts';
import { bytesOf, COLORS, type Document, documentOf, indexOf } from '../values.ts';
import { drawIndexedPrefix, drawPrefix } from './choices.ts';

export async function usage(caller: Caller): Promise<void> {
  const prefix = drawPrefix(caller);
  const { call, reply } = await caller.send('Usage', { prefix }, [reads(prefix)]);
  if (reply === undefined) return;
  const { keys = 0, bytes = 0, revision } = reply;
  caller.observe(call, {
    revision,
    mismatch: (state) => difference({ keys, bytes }, usageOf(state, prefix)),
  });
}

/** Nobody with a role may list a whole namespace, so such a person sees none. */
export async function namespaces(caller: Caller): Promise<void> {
  const { call, reply } = await caller.send('Namespaces', {}, []);
  if (reply === undefined) return;
  const { keys = 0, bytes = 0 } = reply.namespaces?.find(({ name }) => name === 'default') ?? {};
  if (caller.scene.rights.hasRoles) {
    if (keys > 0) caller.report('rights', 'a forbidden namespace was listed');
    return;
  }
  caller.observe(call, {
    revision: reply.revision,
    mismatch: (state) => difference({ keys, bytes }, usageOf(state, '')),
  });
}

export async function aggregate(caller: Caller): Promise<void> {
  const prefix = drawPrefix(caller);
  const { call, reply } = await caller.send('Aggregate', { prefix, field: '/amount' }, [
    reads(prefix),
  ]);
  if (reply === undefined) return;
  const { count = 0, sum = 0, revision } = reply;
  const mismatch = (state: State) => {
    const amounts = documentsOf(state, prefix).map(({ amount }) => amount);
    return difference({ count, sum }, { count: amounts.length, sum: sumOf(amounts) });
  };
  caller.observe(call, { revision, mismatch });
}

export async function traverse(caller: Caller): Promise<void> {
  const prefix = drawIndexedPrefix(caller);
  const start: string = caller.dice.pick(COLORS);
  const request = { index: indexOf(prefix)!, start: [start], follow: '/next', prefix };
  const { call, reply } = await caller.send('Traverse', request, [reads(prefix)]);
  // A traversal that runs out of time says so.
  if (reply === undefined || reply.truncated_by === 'time') return;
  const told = (reply.nodes ?? []).map(({ id, depth = 0 }) => [id, depth]).toSorted();
  const mismatch = (state: State) => {
    const edges = documentsOf(state, prefix);
    const depths = new Map([[start, 0]]);
    for (const [node, depth] of depths) {
      for (const { color, next } of edges) {
        if (color === node && !depths.has(next)) depths.set(next, depth + 1);
      }
    }
    return difference(told, [...depths].toSorted());
  };
  caller.observe(call, { revision: reply.revision, mismatch });
}

function usageOf(state: State, prefix: string) {
  const sizes = state.list(prefix).map(({ key, value }) => key.length + bytesOf(value));
  return { keys: sizes.length, bytes: sumOf(sizes) };
}

function documentsOf(state: State, prefix: string): Document[] {
  return state.list(prefix).flatMap(({ value }) => documentOf(value) ?? []);
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0);
}
