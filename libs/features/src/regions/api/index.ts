/** What apps use of the API of regions. */
export { regionOf, type RegionParts, RegionWorker } from './region-worker.ts';
