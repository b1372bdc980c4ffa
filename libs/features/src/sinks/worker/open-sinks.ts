/** Sets up sink delivery in a gateway. This module is loaded only if destinations are configured. */
import type { ClusterClient, ClusterClientOptions } from '@kvstore/cluster-client';
import type { MetricRegistry } from '@kvstore/metrics';
import type { PlainTraffic, ServiceStart } from '@kvstore/process';
import { eventOf } from '@kvstore/service';
import { ownerAccessCheck, ownerAuthorsCheck, SinkWorker } from '../../feed/api/index.ts';
import type { FeatureConfig } from '../../options.ts';
import { expiryLimitOfSinks, regionOf } from '../../regions/api/index.ts';
import { configuredDestinations } from './destinations/configured.ts';
import { Dispatcher } from './dispatcher.ts';

/** Throws `StartError`. Receivers are not contacted before a sink has an event for them. */
export async function openSinks(
  { config, log, thread }: ServiceStart<FeatureConfig>,
  { gateway, cluster, clock, timers }: ClusterClientOptions,
  parts: { readonly client: ClusterClient; readonly metrics: MetricRegistry },
): Promise<{ readonly worker: SinkWorker; readonly plainTraffic: readonly PlainTraffic[] }> {
  const destinations = await configuredDestinations(
    config.sinkDestinations ?? [],
    process.env,
    log,
  );
  // Only the main thread of a node delivers.
  const delivers = (thread?.index ?? 0) === 0;
  const worker = new SinkWorker([...destinations.keys()], (host) => {
    if (!delivers) return undefined;
    return new Dispatcher({
      ...parts,
      gateway,
      cluster,
      clock,
      timers,
      log,
      destinations,
      answers: host.answers,
      show: eventOf,
      ownerAccessCheckOf: (sink) => ownerAccessCheck(host.stores, sink),
      ownerAuthorsCheckOf: (sink) => ownerAuthorsCheck(host.stores, sink),
      expiryLimit: expiryLimitOfSinks(regionOf(host)),
    });
  });
  const plainTraffic = [...destinations.values()]
    .filter(({ isUnencrypted }) => isUnencrypted)
    .map(({ displayAddress }) => ({
      what: `changes to ${displayAddress}`,
      remedy: 'use TLS in sinks.destinations',
    }));
  return { worker, plainTraffic };
}
