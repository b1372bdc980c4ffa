/** Indexes and graphs in the public API. */
import type { RequestOf } from '@kvstore/api';
import {
  type ApiFeature,
  type ApiHooks,
  DEFAULT_NAMESPACE,
  type LiveQueryResolver,
  type Subject,
} from '@kvstore/service';
import { indexHandlers } from './handlers.ts';

export const indexesApi = {
  handlers: indexHandlers,
  docs: {
    group: {
      name: 'Indexes',
      description: 'Find keys by the fields of their values, and traverse graphs.',
      after: 'Leases',
    },
    pathParameters: { 'indexes/name': 'The name of an index.' },
  },
  traits: {
    IndexQuery: { reservesMemory: true, audit: { subjectOf: subjectOfLookup } },
    Traverse: { audit: { subjectOf: subjectOfTraversal } },
  },
  open(): ApiHooks {
    let resolver: LiveQueryResolver | undefined;
    return {
      async resolveLiveQuery(...call) {
        const { liveQueryResolver } = await import('./live-range.ts');
        resolver ??= liveQueryResolver();
        return resolver(...call);
      },
    };
  },
} satisfies ApiFeature;

function subjectOfLookup(input: object): Subject {
  // The audit record omits the search terms: they are parts of values, and values are never
  // audited.
  const { namespace, name } = input as { namespace: string; name: string };
  return { namespace: namespace || DEFAULT_NAMESPACE, parameters: { index: name } };
}

function subjectOfTraversal(input: object): Subject {
  // The audit record omits `start`. In other requests that field is a key, but here it holds parts
  // of values.
  const { namespace, index, revision } = input as RequestOf<'Traverse'>;
  const parameters = { index, revision: revision || undefined };
  return { namespace: namespace || DEFAULT_NAMESPACE, parameters };
}
