/** gateway: the protocols of the public API over `libs/gateway/service`. Stateless. */
export { askGateway } from './ask-gateway.ts';
export { GatewayModule } from './gateway.module.ts';
export { GatewayService } from './gateway-service.ts';
export { monitorJoinNodes } from './join-monitor.ts';
export { WaitingServer } from './waiting-server.ts';
