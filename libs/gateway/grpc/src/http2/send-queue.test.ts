import * as fc from 'fast-check';
import { SendQueue } from './send-queue.ts';

test('the bytes taken equal the bytes pushed, however both are chunked', async () => {
  const push = fc.record({ push: fc.nat(5_000) });
  const take = fc.record({ take: fc.nat(20_000) });
  await fc.assert(
    fc.property(fc.array(fc.oneof(push, take), { maxLength: 300 }), (steps) => {
      const queue = new SendQueue();
      let expected = Buffer.alloc(0);
      let next = 0;
      for (const step of steps) {
        if ('push' in step) {
          const bytes = Buffer.from(Uint8Array.from({ length: step.push }, () => next++));
          queue.push(bytes);
          expected = Buffer.concat([expected, bytes]);
        } else {
          const count = Math.min(step.take, queue.length);
          const taken = Buffer.alloc(count + 2, 0xee);
          queue.take(taken, 1, count);
          expect([taken[0], taken[count + 1]]).toEqual([0xee, 0xee]);
          expect(taken.subarray(1, -1).equals(expected.subarray(0, count))).toBe(true);
          expected = expected.subarray(count);
        }
        expect(queue.length).toBe(expected.length);
      }
    }),
  );
});

test('small pieces are copied, so that a prefix may be written again', () => {
  const queue = new SendQueue();
  const piece = Buffer.from('ab');
  for (const byte of [1, 2, 3]) queue.push(piece.fill(byte));
  const taken = Buffer.alloc(6);
  queue.take(taken, 0, 6);
  expect([...taken]).toEqual([1, 1, 2, 2, 3, 3]);
});

test('draining a long queue takes linear time, not quadratic', () => {
  const queue = new SendQueue();
  const piece = Buffer.alloc(1_025);
  const COUNT = 200_000;
  for (let i = 0; i < COUNT; i++) queue.push(piece);
  const cpu = process.cpuUsage();
  const taken = Buffer.alloc(piece.length);
  for (let i = 0; i < COUNT; i++) queue.take(taken, 0, piece.length);
  expect(queue.length).toBe(0);
  // With `Array.shift` this would take minutes.
  expect(process.cpuUsage(cpu).user).toBeLessThan(5_000_000);
});
