/**
 * A connection without valid credentials, or for another store. It is opened, told why, and closed, because a page learns
 * nothing of a handshake that is refused.
 */
import type { Failure } from '@kvstore/contract';
import { problemOf } from '@kvstore/nest-kit';
import { isOutage } from '@kvstore/service';
import { type OpenSocket, type SocketHandler, TRY_AGAIN_LATER } from '../websocket/open-socket.ts';

/** As the protocols of GraphQL have it; codes from 4000 on are free. */
const UNAUTHORIZED = 4401;
const OTHER_STORE = 4421;

const IGNORING: SocketHandler = {
  isIdle: true,
  receive: () => undefined,
  drained: () => undefined,
  closed: () => undefined,
};

export function refuseSocket(socket: OpenSocket, why: Failure): SocketHandler {
  socket.send(JSON.stringify({ op: 'error', ...problemOf(why, socket.requestId) }));
  socket.close(closeCodeOf(why), why.code);
  return IGNORING;
}

function closeCodeOf(why: Failure): number {
  if (isOutage(why)) return TRY_AGAIN_LATER;
  return why.code === 'WRONG_STORE' ? OTHER_STORE : UNAUTHORIZED;
}
