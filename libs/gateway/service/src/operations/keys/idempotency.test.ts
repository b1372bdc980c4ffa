import { partKey } from './idempotency.ts';

test('each write of a request gets its own idempotency key, with the same TTL', () => {
  const parts = ['x', 'x;ttl=10m', 'x;ttl=10d'].flatMap((key) => [
    partKey(key, 0),
    partKey(key, 1),
  ]);
  expect(new Set(parts).size).toBe(parts.length);
  const lives = parts.map((part) => part?.slice(43));
  expect(lives).toEqual(['', '', ';ttl=10m', ';ttl=10m', '', '']);
});
