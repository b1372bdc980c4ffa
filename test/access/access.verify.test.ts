/** Users and roles in a cluster whose processes are killed: the same rights everywhere, and never open. */
import { KvClient, KvError } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { Cluster, eachLayout } from '../support/cluster.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { Loops } from '../support/workloads/loops.ts';

const PASSWORD = 'correct horse battery';
const directory = directoryForEachTest();

const user = (username: string) => ({ user: { username, password: PASSWORD } });
const codeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'OK',
    (error: unknown) => (KvError.is(error) ? error.code : 'UNAVAILABLE'),
  );

test.each(eachLayout({ inCi: 'nodes' }))(
  '%s: rights are the same at every gateway, also after each process was killed',
  async (layout) => {
    const cluster = await Cluster.start({
      dataDir: directory.path,
      layout,
    });
    const [one = '', two = ''] = cluster.http;
    const open = new KvClient(one);
    await open.call('RoleSet', { role: 'admin', permissions: ['kvstore:*', 'cluster:*'] });
    await open.call('RoleSet', { role: 'reader', permissions: ['kvstore:read:a/*'] });
    await open.call('UserSet', { username: 'ann', roles: ['admin'], password: PASSWORD });

    // The other gateway has not seen the change yet.
    expect(await codeOf(new KvClient(two).get('a/1'))).toBe('UNAUTHENTICATED');
    expect(await codeOf(new KvClient(two).put('a/1', 'x'))).toBe('UNAUTHENTICATED');
    const ann = new KvClient(two, user('ann'));
    await ann.put('a/1', 'v');
    await ann.call('UserSet', { username: 'bob', roles: ['reader'], password: PASSWORD });
    const bob = new KvClient(one, user('bob'));
    expect((await bob.get('a/1'))?.text()).toBe('v');
    expect(await codeOf(bob.put('a/1', 'x'))).toBe('PERMISSION_DENIED');

    // The other gateway has not seen these grants either.
    const grant = (permission: string) =>
      ann.call('RoleSet', { role: 'reader', permissions: ['kvstore:read:a/*', permission] });
    await grant('kvstore:write:b/*');
    expect(await codeOf(bob.put('b/1', 'x'))).toBe('OK');
    await grant('kvstore:*:c/*');
    const headers = {
      authorization: `Basic ${btoa(`bob:${PASSWORD}`)}`,
      accept: 'text/event-stream',
    };
    const watch = await fetch(`${one}/api/v1/watch/c/`, { headers });
    expect(watch.status).toBe(200);
    await watch.body?.cancel();

    const seen = new Set<string>();
    const clients = [one, two].map((url) => new KvClient(url, { retry: false, timeout: '2s' }));
    const strangers = new Loops(2, async (n) => seen.add(await codeOf(clients[n]!.get('a/1'))));
    const killed = cluster.file.processes.filter(({ app }) => app !== 'nats');
    for (const { name, pid } of killed) {
      process.kill(pid, 'SIGKILL');
      await eventually(`${name} runs again`, () =>
        cluster.file.processes.some(
          (each) => each.name === name && each.pid !== pid && each.state === 'running',
        ),
      );
      for (const address of [one, two]) {
        const again = { timeout: '60s' } as const;
        expect((await new KvClient(address, { ...user('bob'), ...again }).get('a/1'))?.text()).toBe(
          'v',
        );
        const write = new KvClient(address, { ...user('bob'), ...again }).put('a/1', 'x');
        expect(await codeOf(write)).toBe('PERMISSION_DENIED');
      }
    }
    await strangers.stop();
    expect(
      [...seen].filter((code) => code !== 'UNAVAILABLE' && code !== 'DEADLINE_EXCEEDED'),
    ).toEqual(['UNAUTHENTICATED']);
    await cluster.stop();
  },
);
