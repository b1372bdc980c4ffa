/** Time series in the public API. */
import type { RequestOf } from '@kvstore/api';
import { type ApiFeature, DEFAULT_NAMESPACE, objectOf, type Subject } from '@kvstore/service';
import { seriesHandlers } from './handlers.ts';

export const seriesApi = {
  handlers: seriesHandlers,
  traits: { SeriesGet: { audit: { subjectOf } }, SeriesDelete: { audit: { subjectOf } } },
} satisfies ApiFeature;

function subjectOf(input: object): Subject {
  const { namespace, name, from, to, revision } = input as RequestOf<'SeriesGet'>;
  const given = Object.entries({ from, to, revision }).filter(([, value]) => value);
  return { namespace: namespace || DEFAULT_NAMESPACE, keys: [name], parameters: objectOf(given) };
}
