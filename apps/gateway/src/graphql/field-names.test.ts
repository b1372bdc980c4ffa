import { globSync, readFileSync } from 'node:fs';
import { invalidRequest } from '@kvstore/contract';
import { aboutField, phrase } from '@kvstore/std';
import { withGraphqlNames } from './field-names.ts';

test("a refusal has GraphQL's names for its fields, and quotes the user's text unchanged", () => {
  const fault = phrase`is ${'"{a_b} ttl_seconds"'}: set {keep_others}`;
  const refusal = invalidRequest(aboutField('samples[2].time_ms', fault));
  expect(refusal.extra).toEqual({ field: 'samples[2].time_ms' });
  expect(withGraphqlNames(refusal, undefined)).toMatchObject({
    detail: 'The field samples[2].timeMs is "{a_b} ttl_seconds": set keepOthers.',
    extra: { field: 'samples[2].timeMs' },
  });
  expect(withGraphqlNames({ ...refusal, detail: 'Other.' }, undefined).detail).toBe('Other.');
});

test('no shared message has a field as plain text that GraphQL spells differently', () => {
  const schema = readFileSync('schema.graphql', 'utf8');
  const inputs = schema.match(/^(input|type (Query|Mutation|Subscription)) .*?^\}/gms);
  const names = new Set(inputs?.join('').match(/\b[a-z]+([A-Z][a-z]+)+(?=: )/g));
  const isRespelled = (word: string) =>
    names.has(word.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase()));
  const files = globSync(
    ['libs/gateway/service/src/{kv,operations,watch}/**/*.ts', 'libs/features/src/*/api/**/*.ts'],
    { exclude: ['**/*.test*.ts', '**/etcd/**'] },
  );
  const plain = files.flatMap((file) => {
    const code = readFileSync(file, 'utf8').replace(/^ *(\/\/|\/?\*).*/gm, '');
    const texts = code.match(/'.*?'|(phrase)?`.*?`/g) ?? [];
    return texts.filter((text) => {
      const prose = text.replace(text.startsWith('phrase') ? /\{.*?\}/g : /\$\{.*?\}/g, '');
      return prose.includes(' ') && prose.match(/\w+_\w+/g)?.some(isRespelled);
    });
  });
  expect([names.has('ifUnchanged'), files.length > 50, plain]).toEqual([true, true, []]);
});
