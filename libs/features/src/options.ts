/** The options of the features, as `libs/runtime/config` puts them into its table. */
import { etcdOptions } from './etcd/options.ts';
import { regionOptions } from './regions/options.ts';
import { sinkOptions } from './sinks/options.ts';

export { etcdFault } from './etcd/options.ts';
export { regionFault } from './regions/options.ts';

/** The features' option topics, in the order in which `--help` and the reference show them. */
export const FEATURE_TOPICS = [
  { name: 'sinks', title: 'Destinations of change events', rows: sinkOptions },
  { name: 'regions', title: 'Standbys, edges and failover', rows: regionOptions },
] as const;

/** The options of ports that features listen on. They belong to the topic `network`. */
export const FEATURE_PORT_OPTIONS = { ...etcdOptions } as const;
