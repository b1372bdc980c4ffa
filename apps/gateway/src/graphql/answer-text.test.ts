import 'reflect-metadata';
import { ask } from '../../test-support/graphql-client.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';

const ASCII = String.fromCharCode(...Array.from({ length: 128 }, (_, code) => code));
/** Around the sizes at which a value is deferred, is sliced, and fills a piece. */
const SIZES = [250, 300, 2_000, 30_000, 40_000, 100_000];

const gateway = gatewayForAllTests();

test.each([
  ['plain text', 'a'],
  ['a JSON document', '{"a":"b\\n"},'],
  ['all of ASCII', ASCII],
  ['wide characters', '\ufeff\u2028é€😀"'],
])('an answer with %s has the bytes of JSON.stringify', async (_content, unit) => {
  const key = 'é"';
  for (const size of SIZES) {
    const text = unit.repeat(size / Buffer.byteLength(unit));
    const put = 'mutation ($input: PutInput!) { put(input: $input) { key } }';
    expect((await ask(gateway, put, { input: { key, text } })).errors).toEqual([]);

    const get = 'query ($key: String!) { key(key: $key) { text key value again: text } }';
    const { answer } = await ask(gateway, get, { key });

    const entry = { text, key, value: Buffer.from(text).toString('base64'), again: text };
    expect(answer.body.toString()).toBe(JSON.stringify({ data: { key: entry } }));
  }
});
