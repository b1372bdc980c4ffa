/** Digests of requests and checksums of answers, on every path of a value. */
import 'reflect-metadata';
import { createHash } from 'node:crypto';
import { request as httpRequest } from 'node:http';
import { gzipSync } from 'node:zlib';
import { crc32c } from '@kvstore/std';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { GrpcTestClient } from '../../test-support/grpc-client.ts';

type Fields = Record<string, string>;

const EDGES = ['hot', 'node'] as const;
const PATH = '/api/v1/keys/a';
/** Value sizes: empty, small enough for the hot edge, too large for the hot edge, and chunked. */
const SIZES = [0, 100, 100_000, 600_000];

const hash = (name: string, body: Uint8Array): string =>
  createHash(name).update(body).digest('base64');
const crcHex = (body: Uint8Array): string => crc32c(body).toString(16).padStart(8, '0');
const sha256 = (body: Uint8Array): string => `sha-256=:${hash('sha256', body)}:`;
const FORMS: readonly ((body: Uint8Array) => Fields)[] = [
  (body) => ({ 'content-md5': hash('md5', body) }),
  (body) => ({ 'content-digest': sha256(body) }),
  (body) => ({ 'repr-digest': `unixsum=:AAA=:, sha-512=:${hash('sha512', body)}:` }),
  (body) => ({
    'content-digest': `crc32c=:${Buffer.from(crcHex(body), 'hex').toString('base64')}:`,
  }),
];
const OTHER = Buffer.from('other');

const gateway = gatewayForAllTests();
beforeEach(() => gateway.client.clear());

function chunked(body: Uint8Array, fields: Fields, trailers: Fields = {}): Promise<number> {
  return new Promise((resolve, reject) => {
    const { httpPort: port } = gateway.gateway;
    const headers = { 'transfer-encoding': 'chunked', ...fields };
    const request = httpRequest(
      { port, path: PATH, method: 'PUT', headers, agent: false },
      (answer) => {
        answer.resume().on('end', () => resolve(answer.statusCode ?? 0));
      },
    );
    request.on('error', reject).write(body);
    request.addTrailers(trailers);
    request.end();
  });
}

type Send = (body: Uint8Array, fields: Fields) => Promise<number>;
const PATHS: readonly (readonly [string, Send])[] = [
  ...EDGES.map((edge): [string, Send] => [
    `the ${edge} edge`,
    async (body, headers) =>
      (await gateway.request(PATH, { method: 'PUT', body, headers }, edge)).status,
  ]),
  ['a chunked body', chunked],
  ['trailers', (body, fields) => chunked(body, { trailer: Object.keys(fields).join() }, fields)],
];

test.each(PATHS)('%s: only a value that matches its digest is stored', async (_name, send) => {
  for (const size of SIZES) {
    const body = Buffer.alloc(size, 'value');
    for (const form of FORMS) {
      gateway.client.clear();
      expect([size, await send(body, form(OTHER))]).toEqual([size, 400]);
      expect((await gateway.request(PATH)).status).toBe(404);
      expect([size, await send(body, form(body))]).toEqual([size, 201]);
      expect(body.equals((await gateway.request(PATH)).body)).toBe(true);
    }
  }
});

test('the chunks of a refused value are discarded', async () => {
  await gateway.put(PATH, Buffer.alloc(600_000), { 'content-digest': sha256(OTHER) });
  expect(gateway.client.lastWrite?.kind).toBe('upload-discard');
});

const EMPTY = sha256(Buffer.alloc(0));
test.each<[Fields, RegExp]>([
  [{ 'content-md5': 'd41d8cd98f00b204e9800998ecf8427e' }, /base64, not in hex/],
  [{ 'content-md5': '' }, /Content-MD5 must be/],
  [{ 'content-digest': EMPTY.replaceAll(':', '') }, /in the form sha-256=:BASE64:/],
  [{ 'content-digest': 'sha-256=::' }, /does not match/],
  [{ 'repr-digest': 'unixsum=:AAA=:' }, /no supported algorithm: use sha-256/],
  [{ 'content-digest': `${EMPTY}, md5=:${hash('md5', OTHER)}:` }, /whose md5 is 1B2M2Y8A/],
  [{ 'content-digest': EMPTY, 'repr-digest': sha256(OTHER) }, /Repr-Digest does not match/],
])('%j is refused with its cause', async (headers, cause) => {
  for (const edge of EDGES) {
    const answer = await gateway.request(PATH, { method: 'PUT', body: '', headers }, edge);
    expect(answer.json()).toMatchObject({
      code: 'INVALID_ARGUMENT',
      detail: expect.stringMatching(cause),
    });
  }
});

test('a digest in a trailer that was not announced is refused, because it cannot be verified', async () => {
  expect(await chunked(OTHER, {}, { 'content-digest': sha256(OTHER) })).toBe(400);
});

test.each([
  ['/api/v1/transaction', { success: [{ type: 'put', key: 'a', value: 'v' }] }],
  ['/graphql', { query: 'mutation { put(input: {key: "a", text: "v"}) { revision } }' }],
])('the JSON of %s is verified, too', async (path, json) => {
  const body = Buffer.from(JSON.stringify(json));
  const post = async (of: Buffer): Promise<number[]> => {
    const headers = { 'content-type': 'application/json', 'content-digest': sha256(of) };
    const answer = await gateway.request(path, { method: 'POST', body, headers });
    return [answer.status, (await gateway.request(PATH)).status];
  };
  expect(await post(OTHER)).toEqual([400, 404]);
  expect(await post(body)).toEqual([200, 200]);
});

test.each(SIZES)('GET, HEAD and gRPC have the checksum of a value of %d bytes', async (size) => {
  const body = Buffer.alloc(size, 'value');
  const checksum = `crc32c:${crcHex(body)}`;
  await gateway.put(PATH, body);
  for (const edge of EDGES) {
    for (const method of ['GET', 'HEAD']) {
      expect((await gateway.request(PATH, { method }, edge)).headers['kv-checksum']).toBe(checksum);
    }
  }
  const grpc = new GrpcTestClient(gateway.gateway.grpcPort);
  try {
    expect(await grpc.call('Get', { key: 'a' })).toMatchObject({ checksum });
  } finally {
    grpc.close();
  }
});

test.each([6, 0])(
  'digest and checksum cover the bytes that are sent (gzip level %d)',
  async (level) => {
    const plain = Buffer.alloc(600_000, 'value');
    const packed = gzipSync(plain, { level });
    const fields = { 'content-encoding': 'gzip', 'repr-digest': sha256(packed) };
    expect((await gateway.put(PATH, packed, fields)).status).toBe(201);
    for (const [coding, sent] of [
      ['gzip', packed],
      ['identity', plain],
    ] as const) {
      const { headers } = await gateway.request(PATH, { headers: { 'accept-encoding': coding } });
      expect(headers['kv-checksum']).toBe(`crc32c:${crcHex(sent)}`);
    }
  },
);
