/** The delivery of sinks by a gateway. This module is loaded only if it has destinations. */
import type { ClusterClient, ClusterClientOptions } from '@kvstore/cluster-client';
import type { MetricRegistry } from '@kvstore/metrics';
import type { ServiceStart } from '@kvstore/process';
import { eventOf, expiryLimitOfSinks, refusalOfOwner } from '@kvstore/service';
import { configuredDestinations, Dispatcher } from '@kvstore/sinks';
import type { SinkDelivery } from '../../../../../apps/gateway/src/gateway-options.ts';

/** Throws `StartError`. Receivers are not contacted before a sink has an event for them. */
export async function openSinks(
  { config, log }: ServiceStart,
  { gateway, cluster, clock, timers }: ClusterClientOptions,
  parts: { readonly client: ClusterClient; readonly metrics: MetricRegistry },
): Promise<SinkDelivery & { readonly plainPlaces: readonly string[] }> {
  const destinations = await configuredDestinations(
    config.sinkDestinations ?? [],
    process.env,
    log,
  );
  return {
    destinations: [...destinations.keys()],
    plainPlaces: [...destinations.values()].flatMap(({ isPlain, place }) => (isPlain ? place : [])),
    start: (stores, identity) =>
      new Dispatcher({
        ...parts,
        gateway,
        cluster,
        clock,
        timers,
        log,
        destinations,
        show: eventOf,
        refusalOf: (sink) => refusalOfOwner(stores, sink),
        expiryLimit: expiryLimitOfSinks(identity),
      }),
  };
}
