/** Analytics in the state machine: it adds up the usage of a range of keys. */
import { runUsage } from './usage.ts';
import { type ApplyFeature } from '@kvstore/state-machine';

export const analytics: ApplyFeature = {
  definitionKinds: [],
  open: (_keyspace, store) => ({
    tables: [],
    queries: { usage: (query, { at, slice, writer }) => runUsage(store, query, at, slice, writer) },
  }),
};
