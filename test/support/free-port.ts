import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';

/** For a peer that cannot choose its own. Nothing listened on it a moment ago. */
export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}
