import { runCases } from './run-cases.test-support.ts';

const CASES = `
const soon = () => new Promise((resolve) => setTimeout(resolve, 1));
test('rejects unseen', () => void Promise.reject(new Error('lost')));
test('throws in a timer', () => (setTimeout(() => { throw new Error('late'); }), soon()));
test('hangs', () => new Promise(() => {}), 10);
test('has other bytes', () => expect(Buffer.from('a')).toEqual(Buffer.from('b')));
test('handles a rejection later', async () => {
  const refused = Promise.reject(new Error('expected'));
  await soon();
  await expect(refused).rejects.toThrow('expected');
});`;

test('an uncaught error or a time limit fails its test, and the others go on', async () => {
  const { statuses } = await runCases(CASES);
  expect(Object.values(statuses)).toEqual(['failed', 'failed', 'failed', 'failed', 'passed']);
});

test('a `toBe` that does not hold fails, and the other matchers are as they were', async () => {
  expect(() => expect(0).toBe(-0)).toThrow('Object.is equality');
  expect(() => expect({}).toBe({})).toThrow('Object.is equality');
  expect(() => expect(1).not.toBe(1)).toThrow('not');
  await expect(expect(Promise.resolve(1)).resolves.toBe(2)).rejects.toThrow('Expected');
});
