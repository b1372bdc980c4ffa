import { lacksField } from '../src/model/earlier-release.ts';
import { errorFromProblem, KvError } from '../src/model/errors.ts';

test.each([
  ['Unknown query parameter "prefix"; it takes limit.', 'prefix', true],
  ['The body has no field "samples[0].keep_others"; it has value.', 'keep_others', true],
  ['Unknown query parameter "prefx"; did you mean "prefix"?', 'prefix', false],
  ['"prefix" is too long.', 'prefix', false],
])('the refusal %j means that the gateway lacks %s: %s', (message, field, expected) => {
  expect(lacksField(new KvError('INVALID_ARGUMENT', message), field)).toBe(expected);
});

test.each([
  ['METHOD_NOT_ALLOWED', 'This route has the methods GET, HEAD, POST.', true],
  ['INVALID_ARGUMENT', 'Unknown query parameter "reverse".', true],
  ['INVALID_ARGUMENT', 'The field fields has "create_revision": write /name.', true],
  ['INVALID_ARGUMENT', 'The field fields has "nocase:/m": write /name.', true],
  ['INVALID_ARGUMENT', 'The key is empty.', false],
])('%s with %j suggests an upgrade: %s', (code, detail, expected) => {
  expect(errorFromProblem({ code, detail }).message.includes('upgrade the gateway')).toBe(expected);
});

test.each([
  ['A condition does not hold: the key does not exist.', 'mismatch'],
  ['Nothing was changed: a condition of operation 0, 1 does not hold.', 'mismatch'],
  ['Nothing was changed: the lease has 1000 keys, which is the most.', 'lease-full'],
  ['Nothing was changed: another lease holds the lock since revision 2.', 'lock-held'],
  [
    'Nothing was changed: there is a key of this name without a lease, which is no lock.',
    'not-a-lock',
  ],
  ['The sink a is paused.', undefined],
])('the text %j gives the reason %s, unless the gateway names one', (detail, reason) => {
  const problem = { code: 'CONDITION_FAILED', detail };
  expect(errorFromProblem(problem).reason).toBe(reason);
  expect(errorFromProblem({ ...problem, reason: 'named' }).reason).toBe('named');
});
