/** The background work of a gateway that is linked to another store. See ../DESIGN.md. */
export type { Failover } from './failover/failover.ts';
export { Follower } from './mirror/follower.ts';
export type { MirrorLink } from './mirror/link.ts';
export { Peer } from './mirror/peer.ts';
export { addMirrorCheck, loadFailover, openRegion } from './open-region.ts';
export { plainToRegions } from './plain-traffic.ts';
