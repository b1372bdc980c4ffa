/** How handlers reach the background work of regions. It imports only types, so that work is not loaded while it is off. */
import type { FeatureWorker } from '@kvstore/service';
import type { Instances } from '@kvstore/std';
import type { Failover } from '../worker/failover/failover.ts';
import type { Follower } from '../worker/mirror/follower.ts';
import type { MirrorLink } from '../worker/mirror/link.ts';

export interface RegionParts {
  /** Undefined if the gateway knows no other store. */
  readonly mirror: OpenMirror | undefined;
  /** Undefined if the gateway has no witness. */
  readonly failover: Failover | undefined;
}

export interface OpenMirror {
  readonly link: MirrorLink;
  readonly follower: Follower;
}

const NO_REGION: RegionParts = { mirror: undefined, failover: undefined };

/** Takes the context of an operation, or the service. */
export function regionOf({ featureState }: { readonly featureState: Instances }): RegionParts {
  return featureState.find(RegionWorker) ?? NO_REGION;
}

export class RegionWorker implements FeatureWorker, RegionParts {
  readonly mirror: OpenMirror;
  readonly failover: Failover | undefined;

  constructor(mirror: OpenMirror, failover: Failover | undefined) {
    this.mirror = mirror;
    this.failover = failover;
  }

  start(): void {
    this.mirror.follower.start();
    this.failover?.start();
  }

  async stop(): Promise<void> {
    await Promise.all([this.failover?.stop(), this.mirror.follower.stop()]);
  }
}
