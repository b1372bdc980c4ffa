/**
 * The schema. It is written by hand to be convenient for clients, and uses the messages of the
 * operations. Scalars have their own descriptions.
 */
import { ANALYTICS } from './analytics.ts';
import { BATCHES } from './batches.ts';
import { ENTRIES } from './entries.ts';
import { GRAPHS } from './graphs.ts';
import { INDEXES } from './indexes.ts';
import { JSON_VALUES } from './json.ts';
import { LEASES } from './leases.ts';
import { LISTINGS } from './listings.ts';
import { RETENTION } from './retention.ts';
import { SCHEMAS } from './schemas.ts';
import { SERIES } from './series.ts';
import { STATUS } from './status.ts';
import { TRANSACTIONS } from './transactions.ts';
import { WATCHES } from './watches.ts';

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
].join('\n');
