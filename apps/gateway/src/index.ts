/** gateway: the protocol edges of the public API over a `KvClient`. Stateless. */
export { Access } from './access/access.ts';
export { initialRules } from './access/initial-rules.ts';
export type { Gate } from './auth/gate.ts';
export { gateOf } from './auth/open-gate.ts';
export { askGateway } from './ask-gateway.ts';
export { observeClient } from './client-metrics.ts';
export { Gateway } from './gateway.ts';
export type { GatewayOptions } from './gateway.ts';
export { openRequestWatch } from './observe/open-watch.ts';
export { leaveOnSignal, publicPorts } from './public-side.ts';
export { GatewayTls } from './tls/gateway-tls.ts';
export { GatewayModule } from './gateway.module.ts';
export type { GatewayModuleOptions } from './gateway.module.ts';
export { KvApi } from './kv/kv-api.ts';
export type { BackupDuties, GatewayIdentity } from './status/cluster-status.ts';
