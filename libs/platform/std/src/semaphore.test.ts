import { Semaphore } from './semaphore.ts';

test('tasks start in order, and no more run than there are permits', async () => {
  const semaphore = new Semaphore(2);
  const started: number[] = [];
  let running = 0;
  const tasks = [0, 1, 2, 3, 4].map((number) =>
    semaphore.run(async () => {
      started.push(number);
      running += 1;
      await Promise.resolve();
      expect(running).toBeLessThanOrEqual(2);
      running -= 1;
    }),
  );
  expect(started).toEqual([0, 1]);
  expect(semaphore.waiting).toBe(3);
  await Promise.all(tasks);
  expect(started).toEqual([0, 1, 2, 3, 4]);
});

test('a task that fails returns its permit', async () => {
  const semaphore = new Semaphore(1);
  await expect(semaphore.run(() => Promise.reject(new Error('failed')))).rejects.toThrow('failed');
  expect(await semaphore.run(() => Promise.resolve('next'))).toBe('next');
});
