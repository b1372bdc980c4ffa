/**
 * etcd's API v3 on one namespace: its messages, errors and handlers. It is an entry of its own, so
 * that nothing of it is loaded without `etcd_port`.
 */
export { cancelReasonOf, EtcdErrors, type EtcdStatus, etcdStatusOf, raise } from './errors.ts';
export { FirstRevision } from './first-revision.ts';
export { EtcdKeyspace, type Leadership } from './keyspace.ts';
export { CompareTarget, EventType, KeyValue, type RequestOp, ResponseHeader } from './messages.ts';
export {
  type Method,
  type MethodName,
  methods,
  type RequestOf,
  type ResponseOf,
} from './methods.ts';
export { isPaged, type MaybePaged, type PagedRows } from './paged-rows.ts';
export { regionProblem, regionRefusal } from './region-fence.ts';
export type { EtcdHandler, EtcdRegistry, EtcdStream, StreamReceiver } from './registry.ts';
export { blank, type Field, type Schema } from './schema.ts';
export { serveEtcd } from './services.ts';
export { SpaceAlarm } from './space-alarm.ts';
export { etcdSubjectOf } from './subject.ts';
export { basicOf, EtcdTokens } from './tokens.ts';
export { UNIMPLEMENTED } from './unimplemented.ts';
export { ETCD_CLUSTER_VERSION, ETCD_VERSION } from './version.ts';
