import { FileCalls } from './file-calls.ts';

test('calls run one at a time and in order, and each returns its own result', async () => {
  const calls = new FileCalls();
  let running = 0;
  const order: number[] = [];
  const results = await Promise.allSettled(
    [0, 1, 2, 3].map((number) =>
      calls.run(async () => {
        expect(++running).toBe(1);
        order.push(number);
        await new Promise(setImmediate);
        running--;
        if (number === 1) throw new Error('it fails');
        return number;
      }),
    ),
  );
  expect(order).toEqual([0, 1, 2, 3]);
  expect(results.map(({ status }) => status)).toEqual([
    'fulfilled',
    'rejected',
    'fulfilled',
    'fulfilled',
  ]);
});

test('a call that hangs is an error, as is every other one until it returns', async () => {
  const calls = new FileCalls(20);
  const late = 'the file system has not answered for 0.02 s';
  let answer = (): void => undefined;
  const hanging = calls.run(
    () =>
      new Promise<void>((resolve) => {
        answer = resolve;
      }),
  );
  const other = jest.fn(() => Promise.resolve('done'));
  const waiting = calls.run(other);
  await expect(hanging).rejects.toThrow(late);
  await expect(waiting).rejects.toThrow(late);
  await expect(calls.run(other)).rejects.toThrow(late);
  expect(other).not.toHaveBeenCalled();
  answer();
  await new Promise(setImmediate);
  expect(await calls.run(other)).toBe('done');
});
