/** The etcd whose behaviour this port has. Kubernetes distrusts the progress of watches below 3.5.13. */
export const ETCD_VERSION = '3.5.30';
export const ETCD_CLUSTER_VERSION = '3.5.0';
