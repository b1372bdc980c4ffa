import { TokenBucket } from './token-bucket.ts';

function takeAll(bucket: TokenBucket, nowMs: number): number {
  let count = 0;
  while (bucket.tryTake(nowMs)) count++;
  return count;
}

test('a bucket allows its burst, and then refills over time', () => {
  const bucket = new TokenBucket(10, 100, 0);
  expect(takeAll(bucket, 0)).toBe(10);
  expect(takeAll(bucket, 50)).toBe(5);
  expect(takeAll(bucket, 1_000_000)).toBe(10);
});

test('returned tokens never exceed the burst', () => {
  const bucket = new TokenBucket(10, 0, 0);
  bucket.tryTake(0);
  bucket.refund(100);
  expect(takeAll(bucket, 0)).toBe(10);
});
