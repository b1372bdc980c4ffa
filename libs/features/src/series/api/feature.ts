/** Time series in the public API. */
import type { RequestOf } from '@kvstore/api';
import {
  type ApiFeature,
  DEFAULT_NAMESPACE,
  objectUnlessEmpty,
  type Subject,
} from '@kvstore/service';
import { seriesHandlers } from './handlers.ts';

export const seriesApi = {
  handlers: seriesHandlers,
  docs: {
    group: {
      name: 'Series',
      description: 'Append, read and delete samples of time series.',
      after: 'Leases',
    },
    pathParameters: { 'series/name': 'The name of a series: 1 to 256 bytes. It may contain `/`.' },
  },
  traits: {
    SeriesGet: { isLongRunning: true, audit: { subjectOf } },
    SeriesDelete: { isLongRunning: true, audit: { subjectOf } },
  },
} satisfies ApiFeature;

function subjectOf(input: object): Subject {
  const { namespace, name, from, to, revision } = input as RequestOf<'SeriesGet'>;
  const given = Object.entries({ from, to, revision }).filter(([, value]) => value);
  return {
    namespace: namespace || DEFAULT_NAMESPACE,
    keys: [name],
    parameters: objectUnlessEmpty(given),
  };
}
