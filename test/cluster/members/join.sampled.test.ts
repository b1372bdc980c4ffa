/** A running single node grows into a cluster: `start --join`. Real processes, real files. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, longTest } from '@kvstore/testing';
import { anyFreePorts } from '../../../apps/supervisor/src/cluster/port-plan.ts';
import { Member } from '../../support/member.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

interface Members {
  readonly leader: string;
  readonly members: readonly {
    readonly node: string;
    readonly role: string;
    readonly address: string;
  }[];
}

const directory = directoryForEachTest();

const folderOf = (name: string): string => {
  const path = join(directory.path, name);
  mkdirSync(path, { recursive: true });
  return path;
};

const start = (name: string, ...args: readonly string[]): Promise<Member> =>
  Member.start({ dataDir: folderOf(name), args });

const put = (node: Member, key: string, value: string, headers = {}): Promise<Response> =>
  fetch(node.url(key), { method: 'PUT', body: value, headers });

/** Returns undefined if the node does not answer. */
async function members(node: Member): Promise<Members | undefined> {
  const answer = await fetch(`${node.rest}/api/v1/admin/members`).catch(() => undefined);
  return answer?.ok === true ? ((await answer.json()) as Members) : undefined;
}

async function untilVoters(node: Member, count: number): Promise<void> {
  await eventually(`${count} members vote`, async () => {
    const list = await members(node);
    return list?.members.filter(({ role }) => role === 'voter').length === count;
  });
}

test('a node becomes a cluster of three with all its data, and each node restarts without arguments', async () => {
  const first = await start('a');
  const once = { 'idempotency-key': 'the same' };
  const written = await put(first, 'counter', '1', once);
  expect(written.status).toBe(201);
  const second = await start('b', '--join', first.rest);
  await untilVoters(second, 2);
  const third = await start('c', '--join', second.rest);
  await untilVoters(third, 3);
  // The first process now runs as another program, at the same addresses.
  const again = await put(first, 'counter', '1', once);
  expect(again.headers.get('etag')).toBe(written.headers.get('etag'));
  for (const node of [first, second, third]) {
    expect(await (await fetch(node.url('counter'))).text()).toBe('1');
  }
  await first.kill();
  await eventually('the others go on', async () => (await put(third, 'after', '2')).ok);
  const back = await start('a');
  await eventually('it has caught up', async () => {
    const answer = await fetch(back.url('after'));
    return (await answer.text()) === '2';
  });
  expect((await members(back))?.members.map(({ node }) => node).toSorted()).toEqual([
    'node-1',
    'node-2',
    'node-3',
  ]);
});

longTest()(
  'a node says truly whether it is a member: after its removal, and with a part of its disk',
  async () => {
    const first = await start('a');
    const second = await start('b', '--join', first.rest);
    await untilVoters(second, 2);
    const third = await start('c', '--join', first.rest);
    await untilVoters(third, 3);
    expect(third.output).not.toContain('do not belong to this cluster');

    await third.kill();
    rmSync(join(folderOf('c'), 'data/node-3/consensus'), { recursive: true });
    const partial = await start('c');
    await eventually('it names the remedy', () =>
      partial.output.includes('--replace-member node-3'),
    );
    await untilVoters(partial, 3);

    const remove = () => fetch(`${first.rest}/api/v1/admin/members/node-2`, { method: 'DELETE' });
    const dropLost = () => fetch(`${first.rest}/api/v1/admin/members/node-3`, { method: 'DELETE' });
    await eventually('node-3 is removed', async () => (await dropLost()).ok);
    await eventually('node-2 is removed', async () => (await remove()).ok);
    await eventually('it logs its removal', () => second.output.includes('node-2 was removed'));
    expect(partial.output).not.toContain('is a member of the cluster, and votes');
  },
);

longTest()('a single node runs as the member that its directory holds', async () => {
  await (await start('a', '--node-id', 'node-4')).stop();
  expect((await start('a')).output).toContain('node-4 of cluster dev');
});

longTest()(
  'nodes that all come back at other addresses find each other by --join, and by --peers',
  async () => {
    const names = ['node-1', 'node-2'];
    const elsewhere = async (): Promise<string[]> => (await anyFreePorts(2)).map(String);
    const expectAt = async (node: Member, ports: readonly string[]): Promise<void> => {
      await untilVoters(node, 2);
      expect((await members(node))?.members).toMatchObject(
        names.map((name, at) => ({ node: name, address: `127.0.0.1:${ports[at]}` })),
      );
      expect(await (await fetch(node.url('kept'))).text()).toBe('1');
    };
    const first = await start('a');
    await put(first, 'kept', '1');
    const second = await start('b', '--join', first.rest);
    await untilVoters(second, 2);
    await Promise.all([first.kill(), second.kill()]);

    const [one = '', two = ''] = await elsewhere();
    const asked = await start('a', '--link-port', one);
    const asking = await start('b', '--link-port', two, '--join', asked.rest);
    await expectAt(asking, [one, two]);
    await Promise.all([asked.kill(), asking.kill()]);

    const ports = await elsewhere();
    const peers = names.map((name, at) => `${name}=127.0.0.1:${ports[at]}`).join(',');
    const [given] = await Promise.all([start('a', '--peers', peers), start('b', '--peers', peers)]);
    await expectAt(given, ports);
  },
);

longTest()(
  'a node with the same place of backups stands by and takes over, and the last one is warned of',
  async () => {
    const place = ['--backup-folder', folderOf('backups')];
    const ask = async (
      node: Member,
      path: string,
      method = 'GET',
    ): Promise<Record<string, unknown>> => {
      const answer = await fetch(`${node.rest}/api/v1/admin/${path}`, { method }).catch(
        () => undefined,
      );
      return answer?.ok === true ? ((await answer.json()) as Record<string, unknown>) : {};
    };
    const untilStatus = (node: Member, backups: object): Promise<unknown> =>
      eventually(
        `status has ${JSON.stringify(backups)}`,
        async () =>
          JSON.stringify((await ask(node, 'status'))['backups']) ===
          JSON.stringify({ ...backups, troubles: [] }),
      );
    const remove = async (asked: Member, name: string): Promise<unknown> => {
      let answer: Record<string, unknown> = {};
      await eventually(`${name} is removed`, async () => {
        answer = await ask(asked, `members/${name}`, 'DELETE');
        return 'members' in answer;
      });
      return answer['warning'];
    };
    const metricsOf = async (node: Member): Promise<string> => node.metricsPage();
    const first = await start('a', ...place);
    const third = await start('c', '--join', first.rest);
    await untilVoters(third, 2);
    await untilStatus(third, { running: true, node: 'node-1', standby: [] });
    const second = await start('b', '--join', first.rest, ...place);
    await untilVoters(third, 3);
    await untilStatus(third, { running: true, node: 'node-1', standby: ['node-3'] });

    expect(await remove(third, 'node-1')).toBeUndefined();
    await untilStatus(third, { running: true, node: 'node-3', standby: [] });
    await eventually('it writes', async () => (await put(third, 'after', '1')).ok);
    await eventually('it archives', async () =>
      /^kvstore_backup_archived_index [1-9]/m.test(await metricsOf(second)),
    );
    expect(await metricsOf(first)).not.toContain('kvstore_backup_archive_lag_seconds');
    expect(readdirSync(folderOf('backups')).filter((name) => !name.startsWith('.'))).toHaveLength(
      1,
    );

    expect(await remove(third, 'node-3')).toContain('no backups are made');
    await untilStatus(third, { running: false, standby: [] });
  },
);

longTest()('data beside that of a cluster stays where it is, and the node goes on', async () => {
  const first = await start('a');
  mkdirSync(join(folderOf('a'), 'data/node-1'));
  const refused = await Member.startFails({
    dataDir: folderOf('b'),
    args: ['--join', first.rest],
  });
  expect(refused.output).toContain('also has the data of a cluster (node-1)');
  expect((await put(first, 'a', '1')).status).toBe(201);
});

longTest()('a node with data of its own, and one that nothing lets in, say so', async () => {
  const alone = await start('a');
  await alone.stop();
  const own = await Member.startFails({
    dataDir: folderOf('a'),
    args: ['--join', 'http://127.0.0.1:9'],
  });
  expect(own.output).toContain('has data already');
  const bad = await Member.startFails({
    dataDir: folderOf('b'),
    args: ['--join', 'nowhere'],
  });
  expect(bad.output).toContain('https://10.0.0.1:8080');
});
