/** Tests how S3Target handles responses from servers that are full, broken or not S3 at all. */
import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { listenLocally } from '@kvstore/testing';
import type { BackupTarget } from './backup-target.ts';
import { anHourLater } from './hour-later.test-support.ts';
import { openTarget } from './open-target.ts';
import { S3_LIMITS, type S3Settings } from './s3-client.ts';
import { s3Error } from './s3-errors.ts';
import { openS3Target } from './s3-target.ts';
import { listed, partsOf } from './target-conformance.test-support.ts';

const credentials = { accessKeyId: 'key', secretAccessKey: 'secret' };

let server: Server;
let answer: (request: IncomingMessage, response: ServerResponse) => void;
let settings: S3Settings;
let target: BackupTarget;
/** Method and address of each request. */
let requests: string[];
/** The MD5 of the last request's body. */
let bodyMd5: string;

beforeEach(async () => {
  requests = [];
  server = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`);
    const md5 = createHash('md5');
    request.on('data', (part: Buffer) => md5.update(part));
    request.on('end', () => {
      bodyMd5 = md5.digest('base64');
      answer(request, response);
    });
  });
  const port = await listenLocally(server);
  settings = { bucket: 'backups', endpoint: `http://127.0.0.1:${port}`, credentials };
  target = await openS3Target(settings, { ...S3_LIMITS, attempts: 2 });
});
afterEach(async () => {
  await target.close();
  server.closeAllConnections();
  server.close();
});

const refuse = (status: number, code: string): void => {
  answer = (_request, response) => {
    response.writeHead(status, { 'content-type': 'application/xml' });
    response.end(`<Error><Code>${code}</Code><Message>as\nit is</Message></Error>`);
  };
};
const put = (): Promise<void> => target.put('c/a', partsOf('a'));

test.each([
  [507, 'XMinioStorageFull', 'TARGET_FULL', 'the server is full, or a quota is used up'],
  [507, 'SomethingElse', 'TARGET_FULL', 'the server is full, or a quota is used up'],
  [403, 'QuotaExceeded', 'TARGET_FULL', 'the server is full, or a quota is used up'],
  [403, 'SignatureDoesNotMatch', 'TARGET_DENIED', 'the credentials are refused'],
  [400, 'ExpiredToken', 'TARGET_DENIED', 'the credentials are refused'],
  [403, 'AccessDenied', 'TARGET_DENIED', 'a permission is missing'],
  [301, 'PermanentRedirect', 'TARGET_INVALID', 'the bucket is in another region'],
  [501, 'NotImplemented', 'TARGET_INVALID', 'the server refuses the request'],
  [403, 'InvalidObjectState', 'TARGET_INVALID', 'the object is in an archive'],
  [404, 'NoSuchUpload', 'TARGET_UNREACHABLE', 'the server is not responding correctly'],
  [503, 'SlowDown', 'TARGET_UNREACHABLE', 'the server is not responding correctly'],
  [400, 'InvalidRequest', 'TARGET_INVALID', 'the server refuses the request'],
])('%i %s is %s: %s', async (status, s3Code, code, message) => {
  refuse(status, s3Code);
  await expect(put()).rejects.toMatchObject({
    code,
    message: `s3://backups: ${message} (${s3Code}: as it is)`,
  });
  await expect(listed(target, '')).rejects.toMatchObject({ code });
  expect(requests.length).toBeLessThan(10);
});

test('an upload that is refused midway reports the reason', async () => {
  async function* endless(): AsyncGenerator<Uint8Array> {
    for (;;) yield new Uint8Array(1024 * 1024);
  }
  for (const [status, s3Code, code] of [
    [403, 'AccessDenied', 'TARGET_DENIED'],
    [507, 'XMinioStorageFull', 'TARGET_FULL'],
  ] as const) {
    refuse(status, s3Code);
    await expect(target.put('c/a', endless())).rejects.toMatchObject({ code });
  }
  // The bucket becomes full after the first part, and accepts the abort request.
  const started =
    '<InitiateMultipartUploadResult><UploadId>id</UploadId></InitiateMultipartUploadResult>';
  answer = ({ method, url = '' }, response) => {
    if (method === 'POST') response.end(started);
    else if (method === 'DELETE') response.writeHead(204).end();
    else response.writeHead(url.includes('partNumber=1&') ? 200 : 507, { etag: '"a"' }).end();
  };
  await expect(target.put('c/a', endless())).rejects.toMatchObject({ code: 'TARGET_FULL' });
  expect(requests.at(-1)).toMatch(/^DELETE .*uploadId=id/);
});

test('a bucket with Object Lock gets the Content-MD5 of each object and each part', async () => {
  answer = ({ method, headers }, response) => {
    if (method === 'PUT' && headers['content-md5'] !== bodyMd5) response.statusCode = 400;
    const body = '<Result><UploadId>id</UploadId><ETag>"a"</ETag></Result>';
    response.setHeader('etag', '"a"').end(method === 'POST' ? body : undefined);
  };
  await put();
  await target.put('c/empty', partsOf());
  await target.put(
    'c/large',
    (async function* () {
      yield Buffer.alloc(9 * 1024 * 1024, 1);
    })(),
  );
  expect(requests.filter((request) => request.startsWith('PUT'))).toHaveLength(4);
});

test('a DELETE that is answered 404 has succeeded, unless the bucket is gone', async () => {
  refuse(404, 'NoSuchKey');
  await target.remove('c/a');
  answer = (_request, response) => void response.writeHead(404).end();
  await target.remove('c/a');
  refuse(404, 'NoSuchBucket');
  await expect(target.remove('c/a')).rejects.toMatchObject({ code: 'TARGET_INVALID' });
});

test('an empty AWS_REGION is unset', async () => {
  const { env } = process;
  process.env = { ...env, AWS_REGION: '' };
  await target.close();
  target = await openTarget(settings).finally(() => (process.env = env));
  answer = (_request, response) => void response.writeHead(204).end();
  await target.remove('c/a');
  expect(requests).toHaveLength(1);
});

test('an ordinary web page is reported as not coming from an S3 server', async () => {
  for (const status of [200, 404, 405]) {
    answer = (_request, response) => {
      response.writeHead(status, { 'content-type': 'text/html' });
      response.end('<!doctype html><title>Console</title><p>Welcome<br>');
    };
    await expect(listed(target, '')).rejects.toMatchObject({
      code: 'TARGET_INVALID',
      message: expect.stringMatching(
        /^s3:..backups: the endpoint is not an S3 server( .HTTP 40[45].)?$/,
      ),
    });
    await expect(put()).rejects.toMatchObject({ code: 'TARGET_INVALID' });
  }
});

test('nothing listens at the address', async () => {
  server.close();
  await expect(put()).rejects.toMatchObject({
    code: 'TARGET_UNREACHABLE',
    message: expect.stringContaining('ECONNREFUSED'),
  });
});

test('settings that name nothing are refused at once', async () => {
  for (const endpoint of [
    '',
    'backups',
    'localhost:9000',
    'ftp://a',
    'http://',
    'http://key:secret@a',
    'http://a?b',
  ]) {
    const shown = endpoint.replace('key:secret', '***').replace('?b', '?***');
    await expect(openTarget({ ...settings, endpoint })).rejects.toMatchObject({
      code: 'TARGET_INVALID',
      message: `${JSON.stringify(shown)} is not a valid S3 endpoint`,
    });
  }
  for (const bucket of ['', 'a/b', 's3://a', 'a b', '..']) {
    await expect(openTarget({ ...settings, bucket })).rejects.toMatchObject({
      code: 'TARGET_INVALID',
      message: `${JSON.stringify(bucket)} is not a valid bucket name`,
    });
  }
});

test('a prefix stays in its bucket', async () => {
  for (const prefix of ['..', 'a/../..', './a']) {
    await expect(openTarget({ ...settings, prefix })).rejects.toMatchObject({
      code: 'TARGET_INVALID',
      message: `${JSON.stringify(prefix)} is not a valid prefix`,
    });
  }
});

test('missing credentials are reported', async () => {
  const { bucket, endpoint } = settings;
  const without = await openTarget({ bucket, ...(endpoint !== undefined && { endpoint }) });
  await expect(listed(without, '')).rejects.toMatchObject({
    code: 'TARGET_DENIED',
    message: expect.stringContaining('there are no credentials'),
  });
  expect(requests).toEqual([]);
});

test('reports a missing region, an unknown host name and an untrusted certificate', () => {
  expect(s3Error(new Error('Region is missing'), 's3://b')).toMatchObject({
    code: 'TARGET_INVALID',
    message: 's3://b: no valid region is set (Error: Region is missing)',
  });
  const lookup = Object.assign(new Error('getaddrinfo ENOTFOUND s3'), { code: 'ENOTFOUND' });
  expect(s3Error(lookup, 's3://b').message).toBe(
    's3://b: the host name cannot be resolved (Error: getaddrinfo ENOTFOUND s3)',
  );
  const own = Object.assign(new Error('self-signed'), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
  expect(s3Error(own, 's3://b')).toMatchObject({
    code: 'TARGET_INVALID',
    remedy: expect.stringContaining('NODE_EXTRA_CA_CERTS'),
  });
});

test("day-old abandoned uploads under the target's own folder are aborted at the second check", async () => {
  const upload = (key: string, hours: number): string => {
    const started = new Date(Date.now() - hours * 60 * 60 * 1000).toISOString();
    return `<Upload><Key>${key}</Key><UploadId>id-${hours}</UploadId><Initiated>${started}</Initiated></Upload>`;
  };
  answer = ({ method, url = '' }, response) => {
    if (method === 'GET' && url.includes('uploads')) {
      response.end(
        `<ListMultipartUploadsResult>${upload('c/old', 25)}${upload('c/young', 23)}</ListMultipartUploadsResult>`,
      );
    } else {
      response.writeHead(method === 'DELETE' ? 204 : 200, { etag: '"a"' }).end();
    }
  };
  await put();
  await put();
  await anHourLater(put);
  expect(requests).toEqual([
    'GET /backups/?prefix=c%2F&uploads=',
    'PUT /backups/c/a?x-id=PutObject',
    'PUT /backups/c/a?x-id=PutObject',
    'GET /backups/?prefix=c%2F&uploads=',
    'DELETE /backups/c/old?uploadId=id-25&x-id=AbortMultipartUpload',
    'PUT /backups/c/a?x-id=PutObject',
  ]);
});

test('a listing comes page by page, and one that would hide objects is an error', async () => {
  const page = (keys: readonly string[], next?: string): string =>
    `<ListBucketResult><IsTruncated>${next !== undefined}</IsTruncated>${
      next ? `<NextContinuationToken>${next}</NextContinuationToken>` : ''
    }${keys.map((key) => `<Contents><Key>${key}</Key><Size>1</Size></Contents>`).join('')}</ListBucketResult>`;
  const serve = (...pages: readonly string[]): void => {
    let next = 0;
    answer = (_request, response) => void response.end(pages[next++ % pages.length]);
  };
  serve(page(['a', 'b/'], '1'), page([], '2'), page(['b/a', 'c d', 'c/a']));
  expect((await listed(target, '')).map(({ path }) => path)).toEqual(['a', 'b/a', 'c/a']);
  expect(requests.map((request) => /continuation-token=\d/.exec(request)?.[0])).toEqual([
    undefined,
    'continuation-token=1',
    'continuation-token=2',
  ]);
  serve(page(['b', 'a']));
  await expect(listed(target, '')).rejects.toThrow('its listing is not sorted');
  serve(page(['a'], '1'), page([], '1'));
  await expect(listed(target, '')).rejects.toThrow('its listing does not advance');
  serve(page(['a'], ''));
  await expect(listed(target, '')).rejects.toThrow('its listing does not advance');
});

test('a download fails if its connection keeps breaking, or if it restarts from the beginning', async () => {
  answer = (_request, response) => {
    response
      .writeHead(200, { 'content-length': 10, etag: '"a"' })
      .write('abc', () => response.destroy());
  };
  await expect(buffer(target.get('c/a'))).rejects.toMatchObject({
    message: expect.stringContaining('did not return the requested byte range'),
  });
  answer = (_request, response) => {
    response.writeHead(200, { 'content-length': 10, etag: '"a"' }).flushHeaders();
    setImmediate(() => response.destroy());
  };
  await expect(buffer(target.get('c/a'))).rejects.toMatchObject({ code: 'TARGET_UNREACHABLE' });
});
