import { lacksField } from '../src/earlier-release.ts';
import { KvError } from '../src/errors.ts';

test.each([
  ['Unknown query parameter "prefix"; it takes limit.', 'prefix', true],
  ['The body has no field "samples[0].keep_others"; it has value.', 'keep_others', true],
  ['Unknown query parameter "prefx"; did you mean "prefix"?', 'prefix', false],
  ['"prefix" is too long.', 'prefix', false],
])('the refusal %j means that the gateway lacks %s: %s', (message, field, expected) => {
  expect(lacksField(new KvError('INVALID_ARGUMENT', message), field)).toBe(expected);
});
