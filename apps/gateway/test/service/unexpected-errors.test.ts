/** Tests whether an unexpected exception ends the request, the connection or the process. */
import 'reflect-metadata';
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import type { Call } from '@kvstore/service';
import { InvariantError } from '@kvstore/std';
import { WebSocket } from 'ws';
import { WatchSocket } from '../../src/http/watch/watch-socket.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';

const harness = gatewayForAllTests();
afterEach(() => void jest.restoreAllMocks());

function fail(): never {
  throw new RangeError('Invalid string length');
}

test('a call that cannot send its error loses its connection', async () => {
  const socket = new PassThrough();
  const call = { requestId: 'id', socket } as unknown as Call;
  harness.gateway.service.calls.serve(async () => fail(), call);
  await once(socket, 'close');
  expect(socket.destroyed).toBe(true);
});

test('an exception in the handler of a WebSocket closes that socket', async () => {
  jest.spyOn(WatchSocket.prototype, 'receive').mockImplementation(fail);
  const socket = new WebSocket(`ws://${harness.address}/api/v1/watch`);
  await once(socket, 'open');
  socket.send('{}');
  expect((await once(socket, 'close'))[0]).toBe(1011);
});

test('only a violated invariant in a request becomes an unhandled rejection', () => {
  const reject = jest.spyOn(Promise, 'reject').mockResolvedValue(undefined);
  const violation = new InvariantError('wrong');
  for (const error of [new RangeError('too long'), violation]) {
    harness.gateway.service.calls.handleException(error, 'id');
  }
  expect(reject.mock.calls).toEqual([[violation]]);
});
