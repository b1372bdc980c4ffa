/** Nodes of the release 540eda48 that are joined without nats-servers are upgraded one by one: their links become encrypted. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { NodeProcess } from '../../support/node-process.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { releasedNode } from '../fixtures.ts';

interface Status {
  readonly plain_traffic?: readonly string[];
  readonly groups?: readonly { readonly members: readonly { readonly role: string }[] }[];
}

const directory = directoryForEachTest();

function start(name: string, isReleased: boolean, ...args: string[]): Promise<NodeProcess> {
  const dataDir = join(directory.path, name);
  const program = releasedNode('540eda48');
  return NodeProcess.start({ dataDir, args, ...(isReleased && { program }) });
}

async function statusOf({ rest }: NodeProcess): Promise<Status> {
  const answer = await fetch(`${rest}/api/v1/admin/status`).catch(() => undefined);
  return answer?.ok === true ? ((await answer.json()) as Status) : {};
}

/** With two voters, a write needs the links in both directions. */
function untilWritten(node: NodeProcess, key: string): Promise<unknown> {
  const put = (): Promise<Response> => fetch(node.url(key), { method: 'PUT', body: '1' });
  return eventually(`${key} is written`, async () => (await put()).ok);
}

test('links are unencrypted while a node of the release runs, and never again after its upgrade', async () => {
  const first = await start('a', true);
  const second = await start('b', true, '--join', first.rest);
  await eventually('both vote', async () => {
    const { groups: [{ members } = { members: [] }] = [] } = await statusOf(second);
    return members.filter(({ role }) => role === 'voter').length === 2;
  });

  await first.stop();
  const upgraded = await start('a', false, '--etcd-port', '0');
  await untilWritten(upgraded, 'mixed');
  expect((await statusOf(upgraded)).plain_traffic).toEqual([
    'node-1: links with node-2, until it is upgraded',
  ]);
  const etcdPut = () =>
    fetch(`${upgraded.etcd}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' });
  expect(await (await etcdPut()).text()).toContain('needs the whole cluster upgraded');
  expect((await fetch(`${upgraded.etcd}/health`)).status).toBe(503);

  await second.stop();
  const last = await start('b', false);
  await untilWritten(last, 'upgraded');
  expect((await statusOf(upgraded)).plain_traffic).toEqual([]);
  const recorded = join(directory.path, 'a/data/node-1/consensus/encrypted-links');
  // The level rises when the sessions of the former gateways have expired.
  await eventually('plain links are ruled out', () => existsSync(recorded), 240_000);
  await eventually('the etcd port serves', async () => (await etcdPut()).ok);

  // Start the release again with the secret and addresses of node-2, next to a freshly started
  // node-1.
  await Promise.all([upgraded.stop(), last.stop()]);
  for (const part of ['consensus', 'storage']) {
    rmSync(join(directory.path, 'b/data/node-2', part), { recursive: true });
  }
  const restarted = await start('a', false);
  await start('b', true);
  await eventually('it is refused', () => restarted.output.includes('cannot encrypt links'));
  expect(restarted.output).not.toContain('"msg":"joined with');
});
