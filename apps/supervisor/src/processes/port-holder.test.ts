import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { isLinux } from '@kvstore/system';
import { freePort } from '@kvstore/testing';
import { readPortHolders } from './port-holder.ts';
import { signal } from './signal.ts';

const SERVER = `const server = require('node:net').createServer();
server.listen(0, '127.0.0.1', () => process.stdout.write(String(server.address().port)));`;

const onLinux = isLinux() ? test : test.skip;
const children: ChildProcess[] = [];

afterEach(() => {
  for (const { pid } of children.splice(0)) signal(-pid!, 'SIGKILL');
});

/** Starts a server in its own process group, as the supervisor does. */
async function startServer(script = 'exec "$0" -e "$1"') {
  const child = spawn('/bin/sh', ['-c', script, process.execPath, SERVER], { detached: true });
  children.push(child);
  const [port] = await once(child.stdout, 'data');
  return { pid: child.pid!, port: Number(String(port)) };
}

onLinux('a port is held by the child, by another program, or by nothing', async () => {
  const [one, two, unused] = await Promise.all([startServer(), startServer(), freePort()]);
  const holderOf = readPortHolders();
  expect(holderOf(one.port, one.pid)).toBe('own');
  expect(holderOf(one.port, two.pid)).toBe('other');
  expect(holderOf(one.port, undefined)).toBe('other');
  expect(holderOf(unused, one.pid)).toBe('none');
});

onLinux('a server that a wrapper has forked counts as the child', async () => {
  const { port, pid } = await startServer('"$0" -e "$1" & wait');
  expect(readPortHolders()(port, pid)).toBe('own');
});

onLinux('another program on another address does not take the port', async () => {
  const { port, pid } = await startServer();
  await using other = createServer().listen(port, '127.0.0.2');
  await once(other, 'listening');
  expect(readPortHolders()(port, pid)).toBe('own');
});

test('the holder is unknown for a process that cannot be inspected', async () => {
  const { port } = await startServer();
  const aboveAllPids = 2 ** 22 + 1;
  expect(readPortHolders()(port, aboveAllPids)).toBeUndefined();
});
