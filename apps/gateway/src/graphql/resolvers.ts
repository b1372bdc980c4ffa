/**
 * The resolvers of `schema.ts`. They are in a separate file, so that scripts can read the schema
 * without Nest.
 */
import { AnalyticsResolver } from './features/analytics/analytics-resolver.ts';
import { GraphResolver } from './features/indexes/graph-resolver.ts';
import { IndexResolver } from './features/indexes/index-resolver.ts';
import { SchemaResolver } from './features/schemas/schema-resolver.ts';
import { SeriesResolver } from './features/series/series-resolver.ts';
import { LeaseResolver } from './resolvers/lease-resolver.ts';
import { MutationResolver } from './resolvers/mutation-resolver.ts';
import { QueryResolver } from './resolvers/query-resolver.ts';

export const RESOLVERS = [
  QueryResolver,
  MutationResolver,
  LeaseResolver,
  IndexResolver,
  GraphResolver,
  AnalyticsResolver,
  SeriesResolver,
  SchemaResolver,
];
