import { ByteSemaphore } from './byte-semaphore.ts';

const ignore = (): void => undefined;

test('permits are granted in order, and an oversized one when it is alone', () => {
  const semaphore = new ByteSemaphore(10, 2);
  const granted: number[] = [];
  const [first, large, small] = [6, 50, 1].map((bytes) =>
    semaphore.acquire(bytes, () => granted.push(bytes)),
  );
  expect([first?.isGranted, large?.isGranted, small?.isGranted]).toEqual([true, false, false]);
  first?.release();
  expect(granted).toEqual([50]);
  large?.release();
  expect(granted).toEqual([50, 1]);
});

test('a full queue refuses, and a waiter that leaves lets the next one in', () => {
  const semaphore = new ByteSemaphore(10, 2);
  const [, large, small, refused] = [6, 9, 1, 1].map((bytes) => semaphore.acquire(bytes, ignore));
  expect(refused).toBeUndefined();
  large?.release();
  expect(small?.isGranted).toBe(true);
});

test('a second release frees nothing', () => {
  const semaphore = new ByteSemaphore(10, 1);
  const [first] = [4, 6].map((bytes) => semaphore.acquire(bytes, ignore));
  first?.release();
  first?.release();
  expect(semaphore.acquire(5, ignore)?.isGranted).toBe(false);
});
