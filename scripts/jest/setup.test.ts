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

test('an uncaught error or a time limit fails its test, and the other tests still run', async () => {
  const { statuses } = await runCases(CASES);
  expect(Object.values(statuses)).toEqual(['failed', 'failed', 'failed', 'failed', 'passed']);
});

test('an assertion with a shortcut fails as in Jest, and the other matchers are unchanged', async () => {
  expect(() => expect({ a: [1] }).toEqual({ a: [2] })).toThrow('deep equality');
  expect(() => expect(new Set([1])).toEqual(new Set([2]))).toThrow('deep equality');
  expect(() => expect(null).toBeUndefined()).toThrow('null');
  expect(() => expect(1).toBeLessThan(1)).toThrow('Expected: <');
  expect(() => expect(2).toBeLessThanOrEqual(1)).toThrow('Expected: <=');
  expect(() => expect(1).toBeGreaterThan(1)).toThrow('Expected: >');
  expect(() => expect(0).toBeGreaterThanOrEqual(1)).toThrow('Expected: >=');
  expect(() => expect(null).toBeLessThan(1)).toThrow('must be a number');
  expect(() => expect(0).toBe(-0)).toThrow('Object.is equality');
  expect(() => expect({}).toBe({})).toThrow('Object.is equality');
  expect(() => expect(1).not.toBe(1)).toThrow('not');
  await expect(expect(Promise.resolve(1)).resolves.toBe(2)).rejects.toThrow('Expected');
});
