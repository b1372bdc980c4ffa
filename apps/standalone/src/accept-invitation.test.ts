import { once } from 'node:events';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { type Config, RESTORING_FOLDER } from '@kvstore/config';
import type { StartError } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { sealSecret } from '@kvstore/process';
import { directoryForEachTest } from '../../../test/support/test-directory.ts';
import { acceptInvitation } from './accept-invitation.ts';

const FIRST = 'a'.repeat(32);
const SECOND = 'b'.repeat(32);
const log = { event: () => undefined } as unknown as KvLogger;

const dataDir = directoryForEachTest();
let shown: (string | undefined)[];
/** The status of the next answer. 0 closes the connection without one. */
let answer: () => number;
const inviter = createServer((request, response) => {
  shown.push(request.headers.authorization);
  const status = answer();
  if (status === 0) response.destroy();
  else response.writeHead(status, { connection: 'close' }).end();
});

beforeAll(() => once(inviter.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => once(inviter.close(), 'close'));
beforeEach(() => {
  shown = [];
  answer = () => 401;
});

function joinWith(tokens: string | undefined): Promise<void> {
  const authTokenFile = join(dataDir.path, 'token');
  if (tokens !== undefined) writeFileSync(authTokenFile, tokens);
  const config = { dataDir: dataDir.path, authTokenFile, host: '127.0.0.1' } as Config;
  const { port } = inviter.address() as AddressInfo;
  return acceptInvitation({ config, log }, [`http://127.0.0.1:${port}`]);
}

test.each([
  ['one token', `${FIRST}\n`],
  ['two tokens, as during a rotation', `${FIRST}\r\n${SECOND}\r\n`],
])('the first token is sent from a file with %s', async (_, tokens) => {
  await expect(joinWith(tokens)).rejects.toThrow('does not let this node in: HTTP 401');
  expect(new Set(shown)).toEqual(new Set([`Bearer ${FIRST}`]));
});

test.each([
  [undefined, 'there is no file'],
  ['\n', 'there is no token'],
])('the token file %j is named as the cause, and nothing is sent', async (tokens, cause) => {
  await expect(joinWith(tokens)).rejects.toThrow(new RegExp(`^auth_token_file: .*${cause}`));
  expect(shown).toEqual([]);
});

test.each([
  ['a restore', RESTORING_FOLDER],
  ['a copy', 'node-1/storage'],
])('%s that begins during the invitation prevents the join', async (_, folder) => {
  await using gateway = createServer((request, response) => {
    if (request.method === 'GET') return void response.end();
    mkdirSync(join(dataDir.path, folder), { recursive: true });
    json(request).then(
      (body) => {
        const sealed = sealSecret((body as { public_key: string }).public_key, Buffer.from(FIRST));
        response.end(
          JSON.stringify({ node: 'node-2', cluster: 'c', peers: [], sealed_secret: sealed }),
        );
      },
      () => response.destroy(),
    );
  });
  await once(gateway.listen(0, '127.0.0.1'), 'listening');
  const config = { dataDir: dataDir.path, host: '127.0.0.1', linkPort: 0 } as Config;
  const address = `http://127.0.0.1:${(gateway.address() as AddressInfo).port}`;
  await expect(acceptInvitation({ config, log }, [address])).rejects.toThrow(dataDir.path);
  expect(readdirSync(dataDir.path)).not.toContain('node-2');
});

const ATTEMPT_S = 25;
const REQUESTS_OF_AN_ATTEMPT = 2;

test.each<[string, (seconds: number) => number, RegExp, number]>([
  ['never answers', () => 0, /Point --join at a running node/, 75],
  ['is never ready', () => 503, /HTTP 503.*Start this node again/s, 225],
  [
    'restarts late, and then waits for a former session to expire',
    (seconds) => [0, 0, 503, 0, 503, 503, 503][Math.ceil(seconds / ATTEMPT_S)] ?? 401,
    /HTTP 401/,
    175,
  ],
])('how long a node retries a gateway that %s', async (_, statusAt, end, endsAt) => {
  let seconds = 0;
  const clock = jest.spyOn(performance, 'now').mockImplementation(() => seconds * 1_000);
  answer = () => statusAt((seconds += ATTEMPT_S / REQUESTS_OF_AN_ATTEMPT));
  const error = (await joinWith(FIRST).catch((thrown: unknown) => thrown)) as StartError;
  clock.mockRestore();
  expect(`${error.message} ${error.remedy}`).toMatch(end);
  expect(seconds).toBe(endsAt);
});
