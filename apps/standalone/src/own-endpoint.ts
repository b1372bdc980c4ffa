/**
 * Chooses this node's address for direct links between nodes. The port is persisted, so that other
 * nodes find this node after a restart.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { LinkEndpoint } from '@kvstore/bus';
import type { Config } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';

/** The first free port from this one up is used, so nodes on separate machines all get the same port. */
const FIRST_PORT = 4_300;
const TRIES_MAX = 100;

export async function ownEndpoint({ linkHost, host, linkPort }: Config): Promise<LinkEndpoint> {
  const ownHost = linkHost ?? host;
  if (linkPort !== undefined && linkPort !== 0) return { host: ownHost, port: linkPort };
  for (let port = FIRST_PORT; port < FIRST_PORT + TRIES_MAX; port++) {
    if (await isFree(ownHost, port)) return { host: ownHost, port };
  }
  throw new StartError('PORT_IN_USE', 'there is no free port for direct links', 'Set link_port.');
}

async function isFree(host: string, port: number): Promise<boolean> {
  const server = createServer();
  server.listen({ host, port, exclusive: true });
  try {
    await once(server, 'listening');
  } catch {
    return false;
  }
  server.close();
  await once(server, 'close');
  return true;
}
