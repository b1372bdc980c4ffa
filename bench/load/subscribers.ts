/**
 * Subscribers, each on a connection of its own. They only count a marker string in the bytes that
 * arrive, so they cost the same for every protocol.
 */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import { WebSocket } from 'ws';

export const TRANSPORTS = ['sse', 'graphql-ws', 'graphql-sse'] as const;
export type Transport = (typeof TRANSPORTS)[number];

export const PREFIX = 'watched/';
/** This marker occurs once in every value, and nowhere else. */
export const MARK = '#mark#';

/** The fields of an event of the REST API. */
const FIELDS =
  'revision events { type namespace key text contentType version createRevision modRevision }';
const QUERY = `subscription { watch(prefix: "${PREFIX}") { ${FIELDS} } }`;
const SELECTING_QUERY = `subscription ($prefix: String, $index: String, $eq: [String!],
  $limit: Int, $reverse: Boolean, $current: Boolean) {
  watch(prefix: $prefix, index: $index, eq: $eq, limit: $limit, reverse: $reverse, current: $current) { ${FIELDS} }
}`;
const OPENING_AT_ONCE = 50;

export interface Selector {
  readonly prefix?: string;
  readonly index?: string;
  readonly eq?: readonly string[];
  readonly limit?: number;
  readonly reverse?: boolean;
  readonly current?: boolean;
}

export async function subscribeAll(
  count: number,
  open: (n: number) => Promise<Socket>,
): Promise<readonly Socket[]> {
  const sockets: Socket[] = [];
  while (sockets.length < count) {
    const length = Math.min(OPENING_AT_ONCE, count - sockets.length);
    sockets.push(
      ...(await Promise.all(Array.from({ length }, (_, n) => open(sockets.length + n)))),
    );
  }
  return sockets;
}

/** Like `subscribe` over graphql-ws, but for the keys of `selector` instead of `PREFIX`. */
export async function subscribeTo(
  selector: Selector,
  url: string,
  onChange: () => void,
): Promise<Socket> {
  return openSocket(url, { query: SELECTING_QUERY, variables: selector }, onChange);
}

/** Resolves when the watch is open. The caller destroys the socket. */
export async function subscribe(
  transport: Transport,
  url: string,
  onChange: () => void,
): Promise<Socket> {
  if (transport === 'graphql-ws') return openSocket(url, { query: QUERY }, onChange);
  return countMarks(await openStream(transport, url), onChange);
}

function countMarks(socket: Socket, onChange: () => void): Socket {
  let tail = '';
  socket.removeAllListeners('data').on('data', (bytes: Buffer) => {
    const text = tail + bytes.toString('latin1');
    for (let at = text.indexOf(MARK); at !== -1; at = text.indexOf(MARK, at + 1)) onChange();
    tail = text.slice(1 - MARK.length);
  });
  return socket;
}

async function openSocket(url: string, payload: object, onChange: () => void): Promise<Socket> {
  const socket = new WebSocket(`${url}/graphql`, ['graphql-transport-ws']);
  const [upgraded] = await Promise.all([once(socket, 'upgrade'), once(socket, 'open')]);
  socket.send(JSON.stringify({ type: 'connection_init' }));
  await once(socket, 'message');
  // Count from the first byte on, because a snapshot may arrive together with the first result.
  const raw = countMarks((upgraded[0] as IncomingMessage).socket, onChange);
  socket.send(JSON.stringify({ type: 'subscribe', id: '1', payload }));
  const first = String(await once(raw, 'data'));
  if (!first.includes('"next"')) throw new Error(`the subscription was refused: ${first}`);
  // Pings are no longer parsed, so pongs are sent on a timer.
  const alive = setInterval(() => socket.pong(), 15_000).unref();
  return raw.on('close', () => clearInterval(alive));
}

async function openStream(transport: Transport, url: string): Promise<Socket> {
  const path =
    transport === 'sse' ? `/api/v1/watch/${PREFIX}` : `/graphql?query=${encodeURIComponent(QUERY)}`;
  const asking = request(url + path, { headers: { accept: 'text/event-stream' } }).end();
  const [response] = (await once(asking, 'response')) as [IncomingMessage];
  if (response.statusCode !== 200) throw new Error(`${path} answered ${response.statusCode}`);
  await new Promise<void>((resolve) =>
    response.on('data', (bytes: Buffer) => {
      if (bytes.includes('revision')) resolve();
    }),
  );
  return response.socket;
}
