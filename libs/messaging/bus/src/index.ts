/**
 * bus: implementations of the `Bus` port. `MemoryBus` works within one thread, `PortBus` between
 * the threads of a process, and `NatsBus` between processes. `MeshBus` connects processes without a
 * server. `JoinedBus` combines two buses, and `LinkedBus` puts direct links in front of another
 * one.
 */
export { JoinedBus } from './joined-bus.ts';
export type { LinkEndpoint } from './links/dial-link.ts';
export type { LinkCall, LinkFault } from './links/link-error.ts';
export { LinkListener } from './links/link-listener.ts';
export type { LinkRefusal } from './links/link-listener.ts';
export { LinkedBus } from './links/linked-bus.ts';
export type { LinkEvent, PeerLocation } from './links/peer-link.ts';
export { MemoryBus } from './memory/memory-bus.ts';
export type { Delivery } from './memory/memory-bus.ts';
export { MeshBus } from './mesh/mesh-bus.ts';
export { MeshPeers } from './mesh/mesh-peers.ts';
export { NatsBus } from './nats/nats-bus.ts';
export type { BusEvent } from './nats/nats-bus.ts';
export { BusConnectError, connectOnce } from './nats/nats-connect.ts';
export type { BusConnectErrorCode } from './nats/nats-connect.ts';
export type { NatsProbe } from './nats/nats-probe.ts';
export { PortBus } from './port/port-bus.ts';
export { openPort } from './port/port-channel.ts';
export type { PortEnd } from './port/port-channel.ts';
export { PortServer } from './port/port-server.ts';
export type { NatsTls, ReadTls, TlsFaultCode } from './nats/nats-tls.ts';
export { SigningBus } from './signing-bus.ts';
