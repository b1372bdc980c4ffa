/**
 * etcd's API v3 on one namespace: its messages, errors and handlers. This is a separate entry
 * point, so that none of the code is loaded without `etcd_port`.
 */
export { decodeJson, encodeJson, jsonPieces } from './codec/json.ts';
export { type Layout, layoutOf, type Message } from './codec/layout.ts';
export { partsOf } from './codec/paged-message.ts';
export {
  decodeProtobuf,
  encodeProtobuf,
  protobufLength,
  protobufPieces,
} from './codec/protobuf.ts';
export { cancelReasonOf, EtcdErrors, type EtcdStatus, etcdStatusOf } from './errors.ts';
export { FirstRevision } from './first-revision.ts';
export { EtcdKeyspace, type Leadership } from './keyspace.ts';
export { CompareTarget, EventType, KeyValue, type RequestOp } from './messages.ts';
export {
  type Method,
  type MethodName,
  methods,
  type RequestOf,
  type ResponseOf,
} from './methods.ts';
export { EtcdMetrics } from './metrics.ts';
export { isPaged } from './paged-rows.ts';
export { regionFence } from './region-fence.ts';
export type { EtcdHandler, EtcdRegistry, EtcdStream, StreamReceiver } from './registry.ts';
export { serveEtcd } from './services.ts';
export { SpaceAlarm } from './space-alarm.ts';
export { etcdSubjectOf } from './subject.ts';
export { basicAuthorization, EtcdTokens } from './tokens.ts';
export { UNIMPLEMENTED } from './unimplemented.ts';
export { ETCD_CLUSTER_VERSION, ETCD_VERSION } from './version.ts';
export { MARKER_KEY, unfinishedImport } from './import-marker.ts';
