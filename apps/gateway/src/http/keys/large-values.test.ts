/** Values above 320 KiB, which travel in chunks: the same for both HTTP edges. */
import { createHash } from 'node:crypto';
import { request as httpRequest } from 'node:http';
import { gzipSync } from 'node:zlib';
import { failure } from '@kvstore/contract';
import { crc32c } from '@kvstore/std';
import {
  gatewayForAllTests,
  type HttpEdge,
  problemOf,
} from '../../../test-support/gateway-harness.ts';

const KEYS = '/api/v1/keys/';
const MIB = 1024 * 1024;
const ENTRY = { accept: 'application/vnd.kvstore.entry+json' };
const EDGES: readonly HttpEdge[] = ['hot', 'node'];

/** Bytes that differ everywhere, so that no two chunks are alike. */
function bytesOf(length: number): Buffer {
  const bytes = Buffer.alloc(length);
  for (let at = 0; at + 4 <= length; at += 4) bytes.writeUInt32LE((at * 2_654_435_761) >>> 0, at);
  return bytes;
}

const digest = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
const checksum = (bytes: Uint8Array): string =>
  `crc32c:${crc32c(bytes).toString(16).padStart(8, '0')}`;

const gateway = gatewayForAllTests();
beforeEach(() => gateway.client.clear());

test.each([320 * 1024 + 1, 512 * 1024, 3 * MIB + 7, 16 * MIB])(
  'a value of %d bytes comes back byte for byte',
  async (length) => {
    const value = bytesOf(length);
    const headers = { 'content-type': 'image/x-odd' };
    const stored = await gateway.put(`${KEYS}a?tag=x=y`, value, headers);
    expect([stored.status, stored.json()]).toMatchObject([201, { version: 1, revision: 1 }]);
    for (const edge of EDGES) {
      const found = await gateway.request(`${KEYS}a`, {}, edge);
      expect(found.headers).toMatchObject({
        'content-type': 'image/x-odd',
        'content-length': String(length),
        'kv-tag-x': 'y',
        etag: '"1"',
      });
      expect(digest(found.body)).toBe(digest(value));
      const head = await gateway.request(`${KEYS}a`, { method: 'HEAD' }, edge);
      expect(head.headers).toMatchObject({ 'content-length': String(length) });
    }
  },
);

test('a body of unknown length is stored, whether it is small or large', async () => {
  for (const length of [0, 9, 320 * 1024, 320 * 1024 + 1, 2 * MIB]) {
    const value = bytesOf(length);
    expect(await chunked(`${KEYS}a`, value)).toBeLessThan(300);
    const found = await gateway.request(`${KEYS}a`);
    expect(digest(found.body)).toBe(digest(value));
  }
});

test('streamed answers keep their order among pipelined requests', async () => {
  const value = bytesOf(MIB);
  await gateway.put(`${KEYS}large`, value);
  await gateway.put(`${KEYS}small`, 'v');
  const get = (key: string): string => `GET ${KEYS}${key} HTTP/1.1\r\nhost: test\r\n\r\n`;
  const last = `GET ${KEYS}small HTTP/1.1\r\nhost: test\r\nconnection: close\r\n\r\n`;
  const requests = ['small', 'large', 'small', 'large'].map(get).join('');
  const answers = await gateway.exchange(requests + last);
  const lengths = [...answers.matchAll(/content-length: (\d+)/gi)].map(([, length]) =>
    Number(length),
  );
  expect(lengths).toEqual([1, MIB, 1, MIB, 1]);
  const text = value.toString('latin1');
  expect(answers.split(text).length).toBe(3);
  expect(answers.endsWith('v')).toBe(true);
});

test('a value above 16 MiB is refused with the limit, whether the length is announced or not', async () => {
  const value = Buffer.alloc(16 * MIB + 1);
  const refused = problemOf(await gateway.put(`${KEYS}a`, value));
  expect([refused.status, refused.code]).toEqual([413, 'VALUE_TOO_LARGE']);
  expect(refused.detail).toContain('the limit is 16777216 bytes');
  expect(await chunked(`${KEYS}a`, value)).toBe(413);
  expect((await gateway.request(`${KEYS}a`)).status).toBe(404);
});

test('conditions apply as for a small value, and are checked before the upload', async () => {
  await gateway.put(`${KEYS}a`, 'v');
  const refused = await gateway.put(`${KEYS}a`, bytesOf(MIB), { 'if-none-match': '*' });
  expect(refused.status).toBe(412);
  expect(gateway.client.lastWrite).toMatchObject({ kind: 'upload-begin' });
  const updated = await gateway.put(`${KEYS}a`, bytesOf(MIB), { 'if-match': '"1"' });
  expect([updated.status, updated.headers['etag']]).toEqual([200, '"2"']);
  const read = await gateway.request(`${KEYS}a`, { headers: { 'if-none-match': '"2"' } });
  expect(read.status).toBe(304);
});

test('the rest of a refused body of unknown length is dropped, and the next request is served', async () => {
  await gateway.put(`${KEYS}a`, 'v');
  const head = `PUT ${KEYS}a HTTP/1.1\r\nhost: test\r\nif-none-match: *\r\ntransfer-encoding: chunked\r\n\r\n`;
  const body = `${MIB.toString(16)}\r\n${'x'.repeat(MIB)}\r\n0\r\n\r\n`;
  const next = `GET ${KEYS}a HTTP/1.1\r\nhost: test\r\nconnection: close\r\n\r\n`;
  const answers = await gateway.exchange(head + body + next);
  expect(answers.match(/HTTP\/1\.1 \d+/g)).toEqual(['HTTP/1.1 412', 'HTTP/1.1 200']);
});

test('a request with an idempotency key is applied once, and another one is refused', async () => {
  const headers = { 'idempotency-key': 'k', 'if-none-match': '*' };
  const first = await gateway.put(`${KEYS}a`, bytesOf(MIB), headers);
  const again = await gateway.put(`${KEYS}a`, bytesOf(MIB), headers);
  expect([again.status, again.text]).toEqual([201, first.text]);
  const other = await gateway.put(`${KEYS}a`, bytesOf(MIB + 1), headers);
  expect(other.status).toBe(422);
});

test('the entry view shows only the size of a large value', async () => {
  const value = bytesOf(MIB);
  await gateway.put(`${KEYS}a`, value);
  const omitted = { key: 'a', omitted_bytes: MIB, checksum: checksum(value), mod_revision: 1 };
  const entry = (await gateway.request(`${KEYS}a`, { headers: ENTRY })).json();
  expect(entry).toMatchObject(omitted);
  expect(entry).not.toHaveProperty('value');
});

test('a compressed value is sent as it is, or decompressed up to 4 MiB', async () => {
  const text = Buffer.from(bytesOf(MIB).toString('hex'));
  const packed = gzipSync(text);
  expect(packed.length).toBeGreaterThan(320 * 1024);
  await gateway.put(`${KEYS}a`, packed, { 'content-encoding': 'gzip' });
  for (const edge of EDGES) {
    const accepts = { headers: { 'accept-encoding': 'gzip' } };
    const as = await gateway.request(`${KEYS}a`, accepts, edge);
    expect([as.headers['content-encoding'], digest(as.body)]).toEqual(['gzip', digest(packed)]);
    const plain = await gateway.request(`${KEYS}a`, {}, edge);
    expect([plain.headers['content-encoding'], digest(plain.body)]).toEqual([
      undefined,
      digest(text),
    ]);
  }
});

test('the response is aborted if the rest of a value cannot be read, so it never looks complete', async () => {
  await gateway.put(`${KEYS}a`, bytesOf(MIB));
  const query = gateway.client.query.bind(gateway.client);
  for (const edge of EDGES) {
    gateway.client.query = (asked, options, timeoutMs) =>
      asked.kind === 'chunk' && asked.n === 2
        ? Promise.resolve(failure('UNAVAILABLE', 'no storage'))
        : query(asked, options, timeoutMs);
    // The connection has ended before the announced length.
    const { headers, body } = await gateway.request(`${KEYS}a`, {}, edge);
    expect([headers['content-length'], body.length]).toEqual([String(MIB), MIB / 2]);
  }
  gateway.client.query = query;
  expect((await gateway.request(`${KEYS}a`)).body.length).toBe(MIB);
});

/** Sends a body without its length, and returns the status of the answer. */
function chunked(path: string, body: Uint8Array): Promise<number> {
  return new Promise((resolve, reject) => {
    const { httpPort: port } = gateway.gateway;
    const headers = { 'transfer-encoding': 'chunked' };
    const request = httpRequest({ port, path, method: 'PUT', headers, agent: false }, (answer) => {
      answer.resume().on('end', () => resolve(answer.statusCode ?? 0));
    });
    request.on('error', reject);
    for (let at = 0; at < body.length; at += 100_000)
      request.write(body.subarray(at, at + 100_000));
    request.end();
  });
}
