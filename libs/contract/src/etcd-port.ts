/** The gateway's own writes for etcd's API go to this namespace. A restore does not count them as use of a store. */
export const ETCD_PORT_NAMESPACE = 'etcd-port';
