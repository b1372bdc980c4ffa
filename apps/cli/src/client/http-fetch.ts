/**
 * The subset of `fetch` that the client needs, built on `node:http`. The built-in `fetch` takes
 * longer to load than a whole command should take.
 */
import type { Fetch, FetchAnswer } from '@kvstore/client';
import type { IncomingMessage } from 'node:http';
import { HttpClient, readBody } from '@kvstore/outbound';
import type { Security } from './security.ts';

/** The connection limit. An import queues its writes instead of opening a connection for each key. */
const CONNECTIONS = 64;

export function httpFetch(security: Security): Fetch {
  const client = new HttpClient({
    tls: () => security,
    allow: 'any',
    keepAlive: true,
    connectionsMax: CONNECTIONS,
  });
  return async (address, request) => {
    const url = new URL(address);
    try {
      return await client.send(url, request, answerOf);
    } catch (error) {
      // If a NAT has dropped this connection, the idle ones are probably gone too.
      const idle = Object.values(client.agentOf(url.protocol).freeSockets).flat();
      for (const socket of idle) socket?.destroy();
      throw error;
    }
  };
}

function answerOf(response: IncomingMessage): FetchAnswer {
  return {
    status: response.statusCode ?? 0,
    headers: { get: (name) => response.headers[name]?.toString() ?? null },
    body: response,
    text: async () => String(await readBody(response, Infinity)),
  };
}
