/**
 * The etcd version that this port emulates. Kubernetes distrusts watch progress from versions below
 * 3.5.13.
 */
export const ETCD_VERSION = '3.5.30';
export const ETCD_CLUSTER_VERSION = '3.5.0';
