/**
 * `Namespaces`: lists the namespaces with their key and byte counts. A storage counts one slice of
 * the keys per query, and this handler sums the slices.
 */
import type { NamespacesQuery, NamespacesResult } from '@kvstore/state-machine';
import { readOptionsOf } from '../fields.ts';
import type { Handler } from '../operation.ts';
import { QueryRun } from '../query-run.ts';

export const namespaces: Handler<'Namespaces'> = async (request, { client, timeoutMs }) => {
  const run = new QueryRun(client, readOptionsOf(request), timeoutMs);
  const counts = new Map<string, { name: string; keys: number; bytes: number }>();
  let query: NamespacesQuery = { kind: 'namespaces', at: undefined, resumeAt: undefined };
  let slice: NamespacesResult;
  do {
    slice = await run.ask(query);
    for (const { name, keys, bytes } of slice.namespaces) {
      const sum = counts.get(name) ?? { name, keys: 0, bytes: 0 };
      counts.set(name, { name, keys: sum.keys + keys, bytes: sum.bytes + bytes });
    }
    query = { kind: 'namespaces', at: slice.at, resumeAt: slice.resumeAt };
  } while (slice.resumeAt !== undefined);
  return { namespaces: [...counts.values()], revision: slice.at.revision };
};
