/** The lanes over NATS of a process with a local tag: every frame that leaves on them has a MAC. */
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
