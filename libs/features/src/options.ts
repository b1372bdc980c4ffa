/** The options of the features, which the apps pass to `libs/runtime/config`. */
import type { FeatureOptions, OptionValues } from '@kvstore/options';
import { etcdOptions } from './etcd/options.ts';
import { regionOptions } from './regions/options.ts';
import { sinkOptions } from './sinks/options.ts';

export { etcdOptionConflict } from './etcd/options.ts';
export { regionOptionConflict } from './regions/options.ts';

/** The features' part of the validated configuration. */
export type FeatureConfig = OptionValues<
  typeof etcdOptions & typeof regionOptions & typeof sinkOptions
>;

export const FEATURE_OPTIONS: FeatureOptions<FeatureConfig> = {
  topics: [
    { name: 'sinks', title: 'Destinations of change events', rows: sinkOptions },
    { name: 'regions', title: 'Standbys, edges and failover', rows: regionOptions },
  ],
  portRows: etcdOptions,
  dependencies: [
    {
      section: 'failover',
      needs: '--failover-witness',
      isMet: ({ failoverWitness }) => failoverWitness !== undefined,
    },
  ],
  sendsHttp: ({ follow, mirrorPeer, sinkDestinations = [] }) =>
    (follow ?? mirrorPeer) !== undefined || sinkDestinations.some(({ type }) => type === 'webhook'),
};
