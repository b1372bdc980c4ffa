/**
 * nest-kit: the HTTP application with problem documents, health pages and the control plane of
 * every service. Apart from the apps, only this lib depends on Nest. It knows nothing about keys,
 * Raft or storage.
 */
export { HealthModule } from './health/health.module.ts';
export { HttpApp } from './http/http-app.ts';
export { CorsPolicy, type SenderHead, senderHeadOf } from './http/cross-origin.ts';
export { httpLimits } from './http/http-limits.ts';
export { excludingBackpressure } from './http/backpressure-time.ts';
export { closingResponse } from './http/client-error.ts';
export type { HttpLimits } from './http/http-limits.ts';
export type { HttpReply, HttpRequest } from './http/http-types.ts';
export {
  problemResponse,
  closesConnection,
  ProblemException,
  problemOf,
  RELEASE_HEADER,
  writeProblem,
} from './http/problem.ts';
export type { Problem } from './http/problem.ts';
export { REQUEST_ID_HEADER, requestIdOf } from './http/request-id.ts';
export type { HotRoutes } from './http/hot-routes.ts';
export { claimName } from './control/claim-name.ts';
export { monitorGatewayName } from './control/monitor-name.ts';
export { controlPattern } from './control/control-transport.ts';
export { ControlServer } from './control/control-server.ts';
export type { ControlServerOptions } from './control/control-server.ts';
export { controlServiceOf, type ServiceModule } from './control/service-module.ts';
export { Self } from './control/self.ts';
export { startModules } from './start-modules.ts';
export { BodyMemoryLimiter } from './http/body-room.ts';
export { onClosed } from './http/on-closed.ts';
