/**
 * The schema. It is written by hand to be convenient for clients, and uses the messages of the
 * operations. Scalars have their own descriptions.
 */
import { ANALYTICS } from './features/analytics/fields.ts';
import { GRAPHS } from './features/indexes/graph-fields.ts';
import { INDEXES } from './features/indexes/index-fields.ts';
import { SCHEMAS } from './features/schemas/fields.ts';
import { SERIES } from './features/series/fields.ts';
import { BATCHES } from './schema/batches.ts';
import { ENTRIES } from './schema/entries.ts';
import { JSON_VALUES } from './schema/json.ts';
import { LEASES } from './schema/leases.ts';
import { LISTINGS } from './schema/listings.ts';
import { RETENTION } from './schema/retention.ts';
import { STATUS } from './schema/status.ts';
import { TRANSACTIONS } from './schema/transactions.ts';
import { WATCHES } from './schema/watches.ts';
import { WHOAMI } from './schema/whoami.ts';

export const SCHEMA = [
  ENTRIES,
  JSON_VALUES,
  LISTINGS,
  INDEXES,
  GRAPHS,
  ANALYTICS,
  SERIES,
  BATCHES,
  TRANSACTIONS,
  LEASES,
  RETENTION,
  SCHEMAS,
  STATUS,
  WATCHES,
  WHOAMI,
].join('\n');
