import 'reflect-metadata';
import { Limits } from '@kvstore/contract';
import { SeededRandom } from '@kvstore/std';
import { ask } from '../../../test-support/graphql-client.ts';
import { gatewayForAllTests } from '../../../test-support/gateway-harness.ts';

const FIELDS =
  `__typename id namespace key text value contentType version createRevision modRevision
  createdAt updatedAt expiresAt checksum again:text`.split(/\s+/);
const INPUTS = [
  { key: 'a', text: 'replaced' },
  { key: 'a', text: '' },
  { key: 'b/"\\\n', text: '\ufeff"\\\0\u2028é😀'.repeat(9), contentType: 'text/x; a="b"' },
  { key: 'b/é😀', value: Buffer.from([0x61, 0xff, 0]).toString('base64'), ttlSeconds: 3_600 },
  { key: 'c', text: 'x'.repeat(Limits.inlineBytesMax + 1) },
  { key: 'd', text: '\0'.repeat(30_000) },
  { key: 'e', text: '"é'.repeat(40_000) },
];
const RANGES = [
  'end: "d"',
  'end: "d", reverse: true',
  'end: "d", delimiter: "/"',
  'revision: 1',
  'prefix: "b", delimiter: "/"',
  'prefix: "none"',
  'start: "c"',
];

interface Page {
  readonly nodes: readonly object[];
  readonly edges: readonly { readonly node: object }[];
}

const gateway = gatewayForAllTests();

beforeAll(async () => {
  for (const input of INPUTS) {
    const put = 'mutation ($input: PutInput!) { put(input: $input) { revision } }';
    expect((await ask(gateway, put, { input })).errors).toEqual([]);
  }
});

test.each(RANGES)(
  '`nodes` equal the entries that the resolvers give `edges` (%s)',
  async (range) => {
    const random = new SeededRandom(1);
    const mixed = FIELDS.map(() => FIELDS.filter(() => random.below(2) === 0).join(' '));
    for (const fields of [...FIELDS, ...mixed]) {
      const query = `{ keys(${range}) { nodes { ${fields} } edges { node { ${fields} } } } }`;
      const { data, errors } = await ask(gateway, query);
      expect(errors).toEqual([]);
      const { nodes, edges } = (data as { keys: Page }).keys;
      expect(JSON.stringify(nodes)).toBe(JSON.stringify(edges.map(({ node }) => node)));
    }
  },
);

test('aliases of `nodes` and of its fields get the same entries', async () => {
  const aliases = Array.from({ length: 20 }, (_, n) => `k${n}: key`).join(' ');
  const query = `{ keys { a: nodes { key } b: nodes { key } } many: keys { nodes { ${aliases} } } }`;
  const { data, errors } = await ask(gateway, query);
  expect(errors).toEqual([]);
  const { keys, many } = data as { keys: { a: object[]; b: object[] }; many: Page };
  expect(keys.a).toHaveLength(INPUTS.length - 1);
  expect(keys.b).toEqual(keys.a);
  expect(many.nodes).toMatchObject(keys.a.map((node) => ({ k19: Object.values(node)[0] })));
});
