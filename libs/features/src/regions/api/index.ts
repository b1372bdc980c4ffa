/** The exports of the regions API for other features and apps. */
export { markActiveAnswer } from './consistency-header.ts';
export { expiryLimitOfSinks } from './expiry-limit.ts';
export { PeerlessRegion } from './peerless-region.ts';
export { regionOf, type RegionParts, RegionWorker } from './region-worker.ts';
