/** The OpenAPI description of the watch route, which answers with a stream. */
import { declarationTexts, type Route, streamOf } from '@kvstore/api';
import { EVENT_STREAM } from '../accept.ts';
import { queryFields } from '../json/query-fields.ts';
import { problemResponsesFor } from './answers.ts';
import { headerParameters, pathParameters, queryParameters } from './parameters.ts';
import type { Schema, Schemas } from './schemas.ts';
import { tagOf } from './tags.ts';

const EVENTS =
  'Server-sent events: `open`, then `change` for each revision, `progress` while idle, and `compacted` if ' +
  'the requested revision is no longer in history. Each event has JSON data, and the revision as its id. With `current`, the first ' +
  '`change` events are pages of the current keys, and have `snapshot`.';

export function watchPath(schemas: Schemas): Readonly<Record<string, Schema>> {
  const { name, request, routes } = streamOf('Watch');
  const route = routes[0] as Route;
  const { comments, examples } = declarationTexts();
  const [example = {}] = examples[name] ?? [];
  const [summary = '', ...rest] = (comments[name] ?? '').split(/\.(?: |$)/);
  const get = {
    operationId: name,
    tags: [tagOf('Watch')],
    summary,
    description: rest.join('. '),
    parameters: [
      ...pathParameters(route.path, example),
      ...queryParameters(schemas, request, queryFields(request, route).table, {}),
      ...headerParameters(['Last-Event-ID']),
    ],
    responses: {
      200: { description: EVENTS, content: { [EVENT_STREAM]: { schema: { type: 'string' } } } },
      ...problemResponsesFor([400]),
    },
  };
  // OpenAPI has no wildcard syntax for path parameters, so `{name=**}` becomes `{name}`.
  return { [route.path.replace('=**}', '}')]: { get } };
}
