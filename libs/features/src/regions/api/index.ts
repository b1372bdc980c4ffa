/** The exports of the regions API for apps. */
export { regionOf, type RegionParts, RegionWorker } from './region-worker.ts';
