import { ClientScript, found, UNKNOWN, written } from './history.test-support.ts';
import { checkLinearizability } from './linearizability.ts';

const a = new ClientScript(1);
const sound = a.put([0, 1], 'v', written(1, 1));

test.each<[string, object]>([
  ['has no known kind', { kind: 'increment' }],
  ['has no key', { key: undefined }],
  ['has no times', { return: undefined }],
  ['returns before its call', { return: -1 }],
  ['puts no value', { value: undefined }],
  ['has no result', { result: 'ok' }],
  ['cannot end as found', { result: found('v', 1, 1) }],
  ['has a result without revision', { result: { kind: 'written', version: 1 } }],
  ['failed a condition that it does not have', { result: { kind: 'condition-failed' } }],
])('a history is invalid if an operation %s', (reason, flaw) => {
  expect(() => checkLinearizability([{ ...sound, ...flaw }])).toThrow(reason);
});

test('a history that puts the same value twice is invalid', () => {
  const history = [sound, a.put([2, 3], 'v', UNKNOWN)];
  expect(() => checkLinearizability(history)).toThrow('the value "v" is put twice');
});
