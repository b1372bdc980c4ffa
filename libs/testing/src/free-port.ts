import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import type { AddressInfo, Server } from 'node:net';
import { assert } from '@kvstore/std';
import { reserveFreePorts } from '@kvstore/system/ports';

/**
 * A TCP port for a server that cannot choose its own, or that restarts on the same one. It is below the ephemeral
 * range, so the kernel gives it to no other socket, and no other test gets it while this process runs.
 */
export async function freePort(): Promise<number> {
  const [port] = await reserveFreePorts(1);
  assert(port !== undefined, 'the machine must have a free port');
  return port;
}

/** `freePort` cannot be used for UDP, because it reserves its port by binding it for UDP. */
export async function freeUdpPort(): Promise<number> {
  const socket = createSocket('udp4');
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  const { port } = socket.address();
  await once(socket.close(), 'close');
  return port;
}

/** Listens on a loopback port that the kernel chooses, and returns it. */
export async function listenLocally(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}
