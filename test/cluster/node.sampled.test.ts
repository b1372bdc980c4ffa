/** What a newcomer does: start, write, read, kill, start again. Real process, real files. */
import { createHash, randomBytes } from 'node:crypto';
import { networkInterfaces } from 'node:os';
import { eventually, some } from '@kvstore/testing';
import { Member } from '../support/member.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

interface Problem {
  readonly code: string;
  readonly status: number;
  readonly request_id: string;
}

interface Status {
  readonly cluster_id: string;
  readonly revision: number;
  readonly groups: readonly {
    readonly leader: string;
    readonly commit_index: number;
    readonly members: readonly {
      readonly log: { readonly bytes: number; readonly last_index: number };
      readonly storage: {
        readonly applied_index: number;
        readonly durable_index: number;
        readonly keys: number;
      };
    }[];
  }[];
}

describe('one durable node', () => {
  const directory = directoryForAllTests();
  let node: Member;

  beforeAll(async () => {
    node = await Member.start({ dataDir: directory.path });
  });

  const status = async (): Promise<Status> =>
    (await (await fetch(`${node.rest}/api/v1/admin/status`)).json()) as Status;

  test('keeps a 300 KB binary value byte for byte with its content type, across kill -9', async () => {
    const value = randomBytes(300_000);
    const key = 'pictures/ä/1.bin';
    const put = await fetch(node.url(key), {
      method: 'PUT',
      headers: { 'content-type': 'application/x-picture' },
      body: value,
    });
    expect(put.status).toBe(201);
    expect(put.headers.get('etag')).toBe('"1"');

    for (const isKilled of [false, true]) {
      if (isKilled) await node.restart();
      const got = await fetch(node.url(key));
      expect(got.headers.get('content-type')).toBe('application/x-picture');
      const bytes = Buffer.from(await got.arrayBuffer());
      expect(createHash('sha256').update(bytes).digest('hex')).toBe(
        createHash('sha256').update(value).digest('hex'),
      );
      const head = await fetch(node.url(key), { method: 'HEAD' });
      expect([head.status, head.headers.get('content-length')]).toEqual([200, '300000']);
    }

    expect((await fetch(node.url(key), { method: 'DELETE' })).status).toBe(204);
    const gone = await fetch(node.url(key));
    expect(gone.headers.get('content-type')).toContain('application/problem+json');
    expect((await gone.json()) as Problem).toMatchObject({ code: 'KEY_NOT_FOUND', status: 404 });
  });

  test('stops gracefully on SIGTERM, with everything flushed, and is the same cluster afterwards', async () => {
    await fetch(node.url('a'), { method: 'PUT', body: 'one' });
    const before = await status();
    expect(before.groups[0]?.leader).toBe('node-1');
    expect(await node.stop()).toBe(0);
    // V8 drops flags between versions, and prints an error for each that it does not know.
    expect(node.output).not.toMatch(/unrecognized flag|illegal value|\(node:\d+\)/);
    node = await Member.start({ dataDir: directory.path });
    const after = await status();
    const member = after.groups[0]!.members[0]!;
    expect(after.cluster_id).toBe(before.cluster_id);
    expect(member.storage.durable_index).toBeGreaterThanOrEqual(before.groups[0]!.commit_index);
    expect(member.storage.keys).toBe(1);
    expect(member.log.bytes).toBeGreaterThan(0);
    expect(await (await fetch(node.url('a'))).text()).toBe('one');
  });

  test('serves after SIGUSR2 without being ready, and answers the waiting reads when it stops', async () => {
    process.kill(node.pid, 'SIGUSR2');
    const isLeaving = async () => (await fetch(`${node.rest}/readyz`)).status === 503;
    await eventually('the node is not ready', isLeaving);
    expect((await fetch(node.url('a'), { method: 'PUT', body: 'one' })).ok).toBe(true);

    const future = 'min_revision=1000000&timeout=60s';
    const urls = [`${node.url('a')}?${future}`, `${node.rest}/api/v1/keys?${future}`];
    const answers = urls.map(async (url) => (await fetch(url)).json());
    await eventually('both reads wait', async () => {
      const metrics = await node.metricsPage();
      return Number(/^kvstore_gateway_waiting_reads\S* (\d+)$/m.exec(metrics)?.[1]) >= 2;
    });
    expect(await node.stop()).toBe(0);
    const stopping = { status: 503, detail: 'the gateway is stopping' };
    expect(await Promise.all(answers)).toMatchObject([stopping, stopping]);
    node = await Member.start({ dataDir: directory.path });
  });

  test('after a kill, a retry applies once, and a re-created key is not overwritten under its old ETag', async () => {
    const first = await fetch(node.url('a'), { method: 'PUT', body: 'one' });
    const old = first.headers.get('etag') as string;
    await fetch(node.url('a'), { method: 'DELETE' });
    const recreate = () =>
      fetch(node.url('a'), { method: 'PUT', headers: { 'idempotency-key': 'once' }, body: 'two' });
    const again = await recreate();
    const written: unknown = await again.json();
    expect(written).toMatchObject({ version: 1 });
    await node.restart();
    expect(await (await recreate()).json()).toEqual(written);
    expect((await fetch(node.url('a'))).headers.get('kv-version')).toBe('1');
    const stale = await fetch(node.url('a'), {
      method: 'PUT',
      headers: { 'if-match': old },
      body: 'three',
    });
    expect(stale.status).toBe(412);
    expect(await (await fetch(node.url('a'))).text()).toBe('two');
    const fresh = await fetch(node.url('a'), {
      method: 'PUT',
      headers: { 'if-match': again.headers.get('etag') as string },
      body: 'three',
    });
    expect(fresh.status).toBe(200);
  });

  test('serves liveness, readiness and metrics', async () => {
    expect((await fetch(`${node.rest}/livez`)).status).toBe(200);
    expect((await fetch(`${node.rest}/readyz?verbose`)).status).toBe(200);
    await fetch(node.url('a'), { method: 'PUT', body: 'one' });
    const text = await node.metricsPage();
    for (const name of [
      'kvstore_request_duration_seconds_count{',
      'kvstore_leader_elections_total',
      'kvstore_raft_commit_index',
      'kvstore_raft_log_bytes',
      'kvstore_storage_applied_index',
      'kvstore_storage_keys',
    ]) {
      expect(text).toContain(name);
    }
  });

  /** Not every container has an IPv6 loopback address. */
  const ipv6 = networkInterfaces()['lo']?.some(({ address }) => address === '::1');
  (ipv6 ? test : test.skip)('on an IPv6 address it prints addresses that work', async () => {
    for (const host of some(['::1', '[::1]', '::'], 1)) {
      await node.stop();
      const args = ['--host', host, '--isolated-network', 'true'];
      node = await Member.start({ dataDir: directory.path, args });
      expect(node.rest).toBe(`http://[${host === '::' ? '::' : '::1'}]:${new URL(node.rest).port}`);
      const [, url] = /(http:[^\s"']+)/.exec(node.output.split('try ')[1] ?? '') ?? [];
      expect((await fetch(url as string, { method: 'PUT', body: 'x' })).ok).toBe(true);
      expect((await fetch(node.metrics)).status).toBe(200);
    }
  });
});
