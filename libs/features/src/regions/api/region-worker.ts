/**
 * Gives handlers access to the background workers of regions. This file imports only types, so the
 * workers' code is not loaded when regions are disabled.
 */
import type { FeatureWorker } from '@kvstore/service';
import type { Instances } from '@kvstore/std';
import type { Failover } from '../worker/failover/failover.ts';
import type { Follower } from '../worker/mirror/follower.ts';
import type { MirrorLink } from '../worker/mirror/link.ts';

export interface RegionParts {
  /** Undefined if no peer or source store is configured. */
  readonly mirror: OpenMirror | undefined;
  /** Undefined if the gateway has no witness. */
  readonly failover: Failover | undefined;
}

export interface OpenMirror {
  readonly link: MirrorLink;
  readonly follower: Follower;
}

const NO_REGION: RegionParts = { mirror: undefined, failover: undefined };

/** Accepts an operation's context or the service. */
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
