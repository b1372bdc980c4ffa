import { renameSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { eventually, listenLocally } from '@kvstore/testing';
import { Authority, withOpenssl } from '../../../../test/support/certificates.ts';
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts';
import { discardBody, textAnswer } from './exchange.ts';
import { HttpClient } from './http-client.ts';
import { AddressRefused } from './judged-lookup.ts';
import { reloadingTlsFiles, type ReloadLog, type TlsFiles } from './tls-files.ts';

const GET = { method: 'GET' };
const folder = temporaryDirectory();
const servers: Server[] = [];

afterAll(() => {
  for (const server of servers) server.close().closeAllConnections();
  folder.remove();
});

async function listen(server: Server, scheme = 'http'): Promise<URL> {
  servers.push(server);
  return new URL(`${scheme}://127.0.0.1:${await listenLocally(server)}`);
}

/** Starts a server that answers with the name in the client's certificate. */
function serverOf(authority: Authority): Promise<URL> {
  const { cert, key } = authority.issue('server', { name: 'server', names: 'IP:127.0.0.1' });
  const chain = Buffer.concat([cert, authority.ca]);
  const options = { cert: chain, key, requestCert: true, rejectUnauthorized: false };
  const listener: RequestListener = ({ socket }, response) =>
    response.end((socket as TLSSocket).getPeerX509Certificate()?.subject);
  return listen(createSecureServer(options, listener), 'https');
}

withOpenssl('an intermediate authority is trusted alone, and only until it expires', async () => {
  const root = new Authority(folder.path, 'root');
  const own = new Authority(folder.path, 'own', { authority: root });
  const sibling = new Authority(folder.path, 'sibling', { authority: root });
  const expired = new Authority(folder.path, 'expired', { authority: root, days: -1 });
  const ask = async ({ ca }: Authority, signer: Authority) =>
    new HttpClient({ tls: () => ({ ca }) }).send(await serverOf(signer), GET, textAnswer());
  expect(await ask(own, own)).toMatchObject({ status: 200 });
  await expect(ask(own, sibling)).rejects.toThrow('issuer certificate');
  await expect(ask(own, root)).rejects.toThrow('self-signed');
  await expect(ask(expired, expired)).rejects.toThrow(/expired|issuer certificate/);
});

withOpenssl('the certificate of the server is no authority, unless it may be pinned', async () => {
  const authority = new Authority(folder.path, 'signer');
  const { cert, key } = authority.issue('server', { name: 'server', names: 'IP:127.0.0.1' });
  const url = await listen(
    createSecureServer({ cert, key }, (_, response) => response.end()),
    'https',
  );
  const ask = (allowsPinning: boolean) =>
    new HttpClient({ tls: () => ({ ca: cert, allowsPinning }) }).send(url, GET, textAnswer());
  await expect(ask(false)).rejects.toThrow('unable to verify');
  expect(await ask(true)).toMatchObject({ status: 200 });
});

withOpenssl('a new connection uses replaced files, or else the last usable ones', async () => {
  const authority = new Authority(folder.path, 'first');
  const url = await serverOf(authority);
  const filesOf = (name: string, { ca }: Authority) => {
    const { cert, key } = authority.issue('client', { name, use: 'clientAuth' });
    return { ca: String(ca), cert: String(cert), key: String(key) };
  };
  const path = join(folder.path, 'files.json');
  writeFileSync(path, JSON.stringify(filesOf('old', authority)));
  const logged: string[] = [];
  const log: ReloadLog = { event: (level, _message, { cause }) => logged.push(cause ?? level) };
  const tls = reloadingTlsFiles(
    (read) => JSON.parse(String(read(path))) as TlsFiles,
    'the test',
    log,
  );
  const replace = async (files?: TlsFiles): Promise<void> => {
    const [before, lines] = [tls(), logged.length];
    writeFileSync(`${path}.next`, files ? JSON.stringify(files) : '{');
    renameSync(`${path}.next`, path);
    await eventually('the file is read', () => tls() !== before || logged.length > lines);
  };
  const client = new HttpClient({ tls });
  const shownName = async () => (await client.send(url, GET, textAnswer())).text;
  expect(await shownName()).toBe('CN=old');
  await replace(filesOf('new', authority));
  expect(await shownName()).toBe('CN=new');
  await replace();
  expect([await shownName(), await shownName()]).toEqual(['CN=new', 'CN=new']);
  const whole = filesOf('third', authority);
  for (const fault of [{ ca: whole.ca.slice(0, 200) }, { key: filesOf('other', authority).key }]) {
    await replace({ ...whole, ...fault });
    expect(await shownName()).toBe('CN=new');
  }
  await replace(whole);
  expect(await shownName()).toBe('CN=third');
  expect(logged).toEqual([
    expect.stringContaining('JSON'),
    expect.stringContaining('truncated'),
    expect.stringContaining('mismatch'),
    'info',
  ]);
  await replace(filesOf('new', new Authority(folder.path, 'second')));
  await expect(shownName()).rejects.toThrow('self-signed');
});

test.each([{ timeoutMs: 20 }, { silenceMs: 20 }])('%j also limits the body', async (limit) => {
  const url = await listen(createServer((_request, response) => response.write('a')));
  const answer = new HttpClient().send(url, { ...GET, ...limit }, textAnswer());
  await expect(answer).rejects.toThrow('no answer within 20 ms');
});

test('a body that breaks off fails only a caller that reads it', async () => {
  const url = await listen(
    createServer(({ socket }, response) => response.write('a', () => socket.end())),
  );
  expect((await new HttpClient().send(url, GET, discardBody)).statusCode).toBe(200);
  await expect(new HttpClient().send(url, GET, textAnswer())).rejects.toThrow('aborted');
});

test('each URL is checked, unless any is allowed', async () => {
  const url = await listen(createServer((_request, response) => response.end()));
  url.username = 'user';
  await expect(new HttpClient().send(url, GET, discardBody)).rejects.toThrow(AddressRefused);
  expect((await new HttpClient({ allow: 'any' }).send(url, GET, discardBody)).statusCode).toBe(200);
});
