/** gateway: the protocols of the public API over `libs/service`. Stateless. */
export { askGateway } from './ask-gateway.ts';
export { openGateway } from './open-gateway.ts';
export { WaitingServer } from './waiting-server.ts';
