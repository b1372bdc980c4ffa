import { lacksField } from '../src/earlier-release.ts';
import { errorFromProblem, KvError } from '../src/errors.ts';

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
