/** Tests leases and locks with the examples of their manual. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { request } from 'node:http';
import { eventually } from '@kvstore/testing';
import { codeOf } from '../../support/quick-start.ts';
import type { Store } from '../../support/store.ts';

const MANUAL = 'docs/reference/leases-and-locks.md';

export function testLeases(store: Store): void {
  function onThisStore(heading: string, language: string): string {
    return codeOf(MANUAL, heading, language).replaceAll('http://127.0.0.1:8080', store.rest);
  }

  function runProgram(heading: string): string {
    const words = ['--input-type=module', '--eval', onThisStore(heading, 'js')];
    return execFileSync(process.execPath, words, { encoding: 'utf8' });
  }

  async function call(
    method: string,
    path: string,
    body?: object,
  ): Promise<Readonly<Record<string, unknown>>> {
    const init = { method, ...(body && { body: JSON.stringify(body) }) };
    const answer = await fetch(`${store.rest}/api/v1${path}`, init);
    return { status: answer.status, ...((await answer.json()) as object) };
  }

  /** `fetch` may reuse a connection that the hot edge has already handed over to node:http. */
  function postOnNewConnection(path: string, body: object, signal: AbortSignal): Promise<unknown> {
    const headers = { 'content-type': 'application/json', connection: 'keep-alive' };
    const sent = request(store.rest + path, { method: 'POST', headers, agent: false, signal });
    return once(sent.end(JSON.stringify(body)), 'response');
  }

  /**
   * Waits for a lock that stays held, and expects that answer. The timeout also covers the first
   * attempt to take the lock, which can use all of it on a busy machine: in that case a longer
   * timeout is tried.
   */
  async function waitInVain(name: string, lease: unknown): Promise<void> {
    let answer;
    for (const timeout of ['1s', '4s', '16s']) {
      answer = await call('POST', `/locks/${name}?timeout=${timeout}`, { lease, wait: true });
      if (answer['code'] !== 'DEADLINE_EXCEEDED') break;
    }
    expect(answer).toMatchObject({ status: 409, code: 'CONDITION_FAILED' });
  }

  test('leased keys expire when their client stops', () => {
    const answers = execFileSync(
      'sh',
      ['-euc', onThisStore('Keys that expire with their client', 'sh')],
      { encoding: 'utf8' },
    );
    const [lease, deleted] = answers
      .trim()
      .split('\n')
      .slice(-2)
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(lease).toMatchObject({ ttl_seconds: 30, keys: ['workers/a'] });
    expect(deleted).toMatchObject({ deleted: 1 });
  });

  test('a lock guards a write', () => {
    expect(runProgram('A lock')).toBe('written\n');
  });

  test('one of three candidates leads, and another takes over when its lease expires', async () => {
    const program = onThisStore('An election', 'js').replace('3_000', '100');
    const printed = ['', '', ''];
    const candidates = printed.map((_, at) => {
      const words = ['--input-type=module', '--eval', program, 'candidate', `node-${at}`];
      const candidate = spawn(process.execPath, words);
      candidate.stdout.on('data', (text: Buffer) => (printed[at] += text.toString()));
      return candidate;
    });
    const leading = () =>
      printed.filter((text) => /^leads since revision \d+\n$/.test(text)).length;
    try {
      await eventually('one leads', () => leading() === 1);
      const { value, lease } = await call('GET', '/locks/leader');
      const first = printed.findIndex((text) => text !== '');
      expect(value).toBe(`node-${first}`);
      candidates[first]?.kill('SIGKILL');
      await call('DELETE', `/leases/${String(lease)}`);
      await eventually('another one leads', () => leading() === 2);
    } finally {
      for (const candidate of candidates) candidate.kill();
    }
  });

  test('a holder that was paused beyond its lease writes nothing with its old fencing revision', async () => {
    const other = await call('POST', '/leases', { ttl: '1h' });
    const write = (revision: unknown) =>
      call('POST', '/transaction', {
        compare: [{ key: 'paused', target: 'create_revision', op: '=', value: revision }],
        success: [{ type: 'put', key: 'guarded', value: String(revision) }],
      });
    const lockAndWrite = async (seconds: number) => {
      // The margin allows for the store's clock, which differs from this one.
      const validUntilMs = performance.now() + seconds * 900;
      const holder = await call('POST', '/leases', { ttl: `${seconds}s` });
      const asked = { lease: holder['lease'], wait: true };
      const held = await call('POST', '/locks/paused?timeout=60s', asked);
      return { validUntilMs, holder, held, before: await write(held['revision']) };
    };
    let attempt = await lockAndWrite(1);
    // On a busy machine, a short lease can expire before its holder writes.
    for (const seconds of [5, 25]) {
      if (performance.now() > attempt.validUntilMs) attempt = await lockAndWrite(seconds);
    }
    const { validUntilMs, holder, held, before } = attempt;
    const wanted = { lease: other['lease'], wait: true };
    const taken = await call('POST', '/locks/paused?timeout=60s', wanted);
    expect(taken).toMatchObject({ status: 200 });
    expect(performance.now()).toBeGreaterThan(validUntilMs);
    const [late, present] = [await write(held['revision']), await write(taken['revision'])];
    expect([before, late, present]).toMatchObject([
      { succeeded: true },
      { succeeded: false },
      { succeeded: true },
    ]);
    const guarded = await fetch(store.url('guarded'));
    expect(await guarded.text()).toBe(String(taken['revision']));
    expect(await call('DELETE', `/locks/paused?lease=${String(holder['lease'])}`)).toMatchObject({
      status: 412,
    });
  });

  test('a client that waits for a lock gets it when it is released, or learns that it is still held', async () => {
    const leases = await Promise.all([0, 1, 2].map(() => call('POST', '/leases', { ttl: '1h' })));
    const [holder, ...others] = leases.map((each) => each['lease']);
    await call('POST', '/locks/wanted', { lease: holder });
    await waitInVain('wanted', others[0]);
    const waiting = others.map((lease) =>
      call('POST', '/locks/wanted?timeout=60s', { lease, wait: true }).then(async (taken) => {
        await call('DELETE', `/locks/wanted?lease=${String(lease)}`);
        return taken;
      }),
    );
    await call('DELETE', `/locks/wanted?lease=${String(holder)}`);
    const taken = await Promise.all(waiting);
    expect(taken.map((each) => each['status'])).toEqual([200, 200]);
    expect(taken[0]?.['revision']).not.toBe(taken[1]?.['revision']);
  });

  test('a client that goes away while it waits for a lock does not get it', async () => {
    const leases = await Promise.all(
      Array.from({ length: 11 }, () => call('POST', '/leases', { ttl: '1h' })),
    );
    const [holder, last, vain, ...others] = leases.map((each) => each['lease']);
    await call('POST', '/locks/left', { lease: holder });
    const gone = new AbortController();
    const { signal } = gone;
    const mutation = (lease: unknown): string =>
      `mutation { lockAcquire(input: {name: "left", lease: ${String(lease)}, wait: true}) { revision } }`;
    const left = others.map((lease, i) =>
      i % 2 === 0
        ? postOnNewConnection('/api/v1/locks/left?timeout=60s', { lease, wait: true }, signal)
        : postOnNewConnection('/graphql?timeout=60s', { query: mutation(lease) }, signal),
    );
    // Once this request has timed out, the earlier requests are certainly waiting.
    await waitInVain('left', vain);
    gone.abort();
    const ends = await Promise.allSettled(left);
    expect(ends.map(({ status }) => status)).toEqual(others.map(() => 'rejected'));
    const taken = call('POST', '/locks/left?timeout=60s', { lease: last, wait: true });
    await waitInVain('left', vain);
    await call('DELETE', `/locks/left?lease=${String(holder)}`);
    expect(await taken).toMatchObject({ status: 200 });
  });
}
