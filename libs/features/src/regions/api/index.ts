/** The exports of the regions API for other features and apps. */
export { expiryLimitOfSinks } from './expiry-limit.ts';
export { regionOf, type RegionParts, RegionWorker } from './region-worker.ts';
