import { payloadBytes } from '@kvstore/contract';
import { busConformance } from '@kvstore/testing';
import { MemoryBus } from './memory/memory-bus.ts';
import { SigningBus } from './signing-bus.ts';

busConformance('SigningBus', () => {
  const bus = new SigningBus(new MemoryBus(), (frame) => frame);
  return { a: bus, b: bus, settle: async () => undefined };
});

test('messages, requests and answers are signed on their way out, and nothing on its way in', async () => {
  const outside = new MemoryBus();
  const inside = new SigningBus(outside, (frame) => Uint8Array.of(...frame, 9));
  const seen: number[][] = [];
  outside.subscribe('out', (message) => {
    seen.push([...payloadBytes(message.payload)]);
    message.respond(Uint8Array.of(3));
  });
  inside.subscribe('in', (message) => message.respond(message.payload));
  inside.publish('out', Uint8Array.of(1));
  seen.push([...payloadBytes(await inside.request('out', Uint8Array.of(2), 60_000))]);
  seen.push([...payloadBytes(await outside.request('in', Uint8Array.of(4), 60_000))]);
  expect(seen).toEqual([[1, 9], [2, 9], [3], [4, 9]]);
  await inside.close();
});
