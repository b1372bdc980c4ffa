/** Wraps the NATS lanes of a process that has a local tag, so that every outgoing frame has a MAC. */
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
