/**
 * Handles a connection that has no valid credentials, or is meant for another store. The gateway
 * accepts it, sends the reason and closes it, because a web page cannot see why a handshake was
 * rejected.
 */
import type { Failure } from '@kvstore/contract';
import { problemOf } from '@kvstore/nest-kit';
import { isOutage } from '@kvstore/service';
import { type OpenSocket, type SocketHandler, TRY_AGAIN_LATER } from '../websocket/open-socket.ts';

/** The close code that the GraphQL WebSocket protocols use. Codes from 4000 up are application-defined. */
const UNAUTHORIZED = 4401;
const OTHER_STORE = 4421;

const NOOP_HANDLER: SocketHandler = {
  isIdle: true,
  receive: () => undefined,
  onDrained: () => undefined,
  onClosed: () => undefined,
};

export function refuseSocket(socket: OpenSocket, why: Failure): SocketHandler {
  socket.send(JSON.stringify({ op: 'error', ...problemOf(why, socket.requestId) }));
  socket.close(closeCodeOf(why), why.code);
  return NOOP_HANDLER;
}

function closeCodeOf(why: Failure): number {
  if (isOutage(why)) return TRY_AGAIN_LATER;
  return why.code === 'WRONG_STORE' ? OTHER_STORE : UNAUTHORIZED;
}
