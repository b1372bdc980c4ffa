/**
 * Signs frames as they leave the process over its NATS connections ("lanes"). Within the process,
 * frames carry a local tag instead of a MAC.
 */
import { SigningBus } from '@kvstore/bus';
import { frameSigner, type Lanes } from '@kvstore/contract';
import type { NatsClusterConnection } from '../join-cluster.ts';

export function signingLanes(
  { secret, lanes }: NatsClusterConnection,
  localTag: Uint8Array,
): Lanes {
  const sign = frameSigner(secret, localTag);
  return { data: new SigningBus(lanes.data, sign), control: new SigningBus(lanes.control, sign) };
}
