/** Values that are sent compressed, and what clients with and without the coding receive. */
import 'reflect-metadata';
import { brotliCompressSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { GatewayHarness, problemOf } from '../../test-support/gateway-harness.ts';

const PATH = '/api/v1/keys/a';
const text = 'text '.repeat(100);
let gateway: GatewayHarness;

beforeEach(async () => {
  gateway = await new GatewayHarness().start();
});
afterEach(() => gateway.close());

test.each([
  ['gzip', gzipSync(text)],
  ['br', brotliCompressSync(text)],
  ['zstd', zstdCompressSync(text)],
])(
  '%s is stored as sent, and decompressed for clients that do not accept it',
  async (coding, packed) => {
    await gateway.put(PATH, packed, { 'content-encoding': coding, 'content-type': 'text/plain' });
    const plain = await gateway.request(PATH);
    expect(plain.headers).not.toHaveProperty('content-encoding');
    expect(plain.body.toString()).toBe(text);
    for (const accepted of [coding, `deflate, ${coding.toUpperCase()};q=0.5`, '*']) {
      const answer = await gateway.request(PATH, { headers: { 'accept-encoding': accepted } });
      expect(answer.headers).toMatchObject({ 'content-encoding': coding, etag: '"1"' });
      expect(answer.headers['vary']).toContain('Accept-Encoding');
      expect(answer.body).toEqual(packed);
    }
    const refused = { headers: { 'accept-encoding': `${coding};q=0, *` } };
    expect((await gateway.request(PATH, refused)).body.toString()).toBe(text);
    const entry = { headers: { accept: 'application/vnd.kvstore.entry+json' } };
    expect((await gateway.request(PATH, entry)).json()).toMatchObject({
      content_encoding: coding,
      encoding: 'base64',
      value: packed.toString('base64'),
    });
  },
);

test.each([
  ['is not packed at all', 'plain', 'cannot be decompressed'],
  ['unpacks to more than 4 MiB', gzipSync(Buffer.alloc(5 * 1024 * 1024)), 'larger than 4 MiB'],
])(
  'a value that %s is still served to clients that accept the coding',
  async (_what, value, why) => {
    await gateway.put(PATH, value, { 'content-encoding': 'gzip' });
    const problem = problemOf(await gateway.request(PATH));
    expect(problem).toMatchObject({ code: 'NOT_ACCEPTABLE', status: 406 });
    expect(problem.detail).toContain(why);
    const packed = await gateway.request(PATH, { headers: { 'accept-encoding': 'gzip' } });
    expect(packed.body).toEqual(Buffer.from(value));
  },
);

describe('zstd of several frames', () => {
  const frame = zstdCompressSync(text);
  const halfOfTheLimit = zstdCompressSync(Buffer.alloc(2 * 1024 * 1024));

  async function readBack(...frames: readonly Buffer[]) {
    await gateway.put(PATH, Buffer.concat(frames), { 'content-encoding': 'zstd' });
    return gateway.request(PATH);
  }

  test('is fully decompressed', async () => {
    expect((await readBack(frame, frame)).body.toString()).toBe(text + text);
  });

  test.each([
    ['the last one is cut off', [frame, frame.subarray(0, -1)], 'cannot be decompressed'],
    ['they are too many', Array<Buffer>(1_025).fill(frame), 'cannot be decompressed'],
    ['they are too large together', [halfOfTheLimit, halfOfTheLimit, frame], 'larger than 4 MiB'],
  ])('is refused if %s', async (_what, frames, why) => {
    expect(problemOf(await readBack(...frames)).detail).toContain(why);
  });
});
