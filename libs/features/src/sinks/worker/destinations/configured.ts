/**
 * Creates the destinations listed in `sinks.destinations`. The code for a type is loaded only if an
 * entry uses it.
 */
import { existsSync } from 'node:fs';
import { Fields } from '@kvstore/config';
import type { ReloadLog } from '@kvstore/outbound';
import { isNodeId, manualPage } from '@kvstore/std';
import type { FeatureConfig } from '../../../options.ts';
import type { Destination, DestinationType } from './destination.ts';

const TYPES = {
  jetstream: async () => (await import('./jetstream.ts')).jetstream,
  kafka: async () => (await import('./kafka.ts')).kafka,
  webhook: async () => (await import('./webhook.ts')).webhook,
} satisfies Record<string, () => Promise<DestinationType>>;

/** Returns the destinations by name. Throws `StartError`. */
export async function configuredDestinations(
  list: NonNullable<FeatureConfig['sinkDestinations']>,
  env: NodeJS.ProcessEnv,
  log: ReloadLog,
): Promise<ReadonlyMap<string, Destination>> {
  const destinations = new Map<string, Destination>();
  const entries = list.map((mapping, index) => {
    const origin = `entry ${index + 1} of sinks.destinations`;
    return new Fields(mapping, origin, manualPage('build/sinks'), { env, exists: existsSync });
  });
  for (const fields of entries) {
    const type = await TYPES[typeOf(fields)]();
    fields.allowOnly(['name', 'type', ...type.fields]);
    const name = fields.text('name');
    // Destination names have the same syntax as node ids.
    if (!isNodeId(name)) fields.refuse('name does not match [a-z0-9][a-z0-9-]{0,31}');
    if (name === 'pull') fields.refuse('the name pull is reserved for sinks without a destination');
    if (destinations.has(name)) fields.refuse(`an earlier entry has the name ${name}, too`);
    // A type may need its other entries. For example, `jetstream` checks whether two destinations
    // share a stream.
    const siblings = entries.filter((each) => each !== fields && typeOf(each) === typeOf(fields));
    destinations.set(name, type.create(fields, log, siblings));
  }
  return destinations;
}

function typeOf(fields: Fields): keyof typeof TYPES {
  return fields.choice('type', Object.keys(TYPES) as (keyof typeof TYPES)[]);
}
