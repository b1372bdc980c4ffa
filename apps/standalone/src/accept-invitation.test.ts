import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Config } from '@kvstore/config';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { acceptInvitation } from './accept-invitation.ts';

const FIRST = 'a'.repeat(32);
const SECOND = 'b'.repeat(32);
const log = { event: () => undefined } as unknown as KvLogger;

let dataDir: string;
let shown: (string | undefined)[];
const inviter = createServer((request, response) => {
  shown.push(request.headers.authorization);
  response.writeHead(401, { connection: 'close' }).end();
});

beforeAll(() => once(inviter.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => once(inviter.close(), 'close'));
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'kvstore-invitation-'));
  shown = [];
});
afterEach(() => rmSync(dataDir, { recursive: true }));

function joinWith(tokens: string | undefined): Promise<void> {
  const authTokenFile = join(dataDir, 'token');
  if (tokens !== undefined) writeFileSync(authTokenFile, tokens);
  const config = { dataDir, authTokenFile, host: '127.0.0.1' } as Config;
  const { port } = inviter.address() as AddressInfo;
  return acceptInvitation({ config, log }, [`http://127.0.0.1:${port}`]);
}

test.each([
  ['one token', `${FIRST}\n`],
  ['two tokens, as during a rotation', `${FIRST}\r\n${SECOND}\r\n`],
])('of a file with %s, the first is sent', async (_, tokens) => {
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
