import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import type { LinkFrames } from './link-frames.ts';
import { encodeReceipt, type LinkMessage, messageBytes } from './link-wire.ts';
import { SendingLink } from './sending-link.ts';

const ACK_TIMEOUT_MS = 100;

afterEach(() => jest.useRealTimers());

test('every stall is noticed after the timeout, even directly after an earlier stall', () => {
  jest.useFakeTimers();
  const socket = new PassThrough() as unknown as Socket;
  const frames = { encode: () => [] } as unknown as LinkFrames;
  const lost: LinkMessage[] = [];
  const link = new SendingLink(
    { socket, frames },
    {
      ackTimeoutMs: ACK_TIMEOUT_MS,
      onPossiblyLost: (messages) => lost.push(...messages),
      onClosed: () => undefined,
    },
  );
  for (const subject of ['first', 'second']) {
    const message = { subject, payload: new Uint8Array() };
    link.send(message);
    jest.advanceTimersByTime(ACK_TIMEOUT_MS - 10);
    expect(link.isResponsive).toBe(true);
    jest.advanceTimersByTime(20);
    expect(link.isResponsive).toBe(false);
    expect(lost.splice(0)).toEqual([message]);
    socket.emit('data', encodeReceipt(messageBytes(message)));
  }
});
