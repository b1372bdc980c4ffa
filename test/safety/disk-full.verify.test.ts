/**
 * A full disk: writes are refused with a clear error, nothing is lost, the node can still start,
 * and it recovers automatically.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { kvstore } from '../support/command-line.ts';
import { killLeftovers, Member } from '../support/member.ts';
import { exhaustInodes, fillDisk, mountTmpfs } from '../support/host/tmpfs.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const VALUE_BYTES = 200_000;

test('a disk that fills up refuses writes with 503 or 507, serves reads, loses nothing, and resumes', async () => {
  const directory = temporaryDirectory();
  const data = join(directory.path, 'data');
  mkdirSync(data);
  const { unmount } = mountTmpfs(data, 'size=80m');
  try {
    const node = await Member.start({ dataDir: directory.path });
    const ballast = join(data, 'ballast');
    const acknowledged: number[] = [];
    let refusal: Response | undefined;
    for (let i = 0; i < 1000 && refusal === undefined; i++) {
      // An unrelated file fills the rest of the disk, so the store cannot keep its reserve.
      if (i === 20) await fillDisk(ballast);
      const answer = await fetch(node.url(`key-${i}`), {
        method: 'PUT',
        body: Buffer.alloc(VALUE_BYTES, i),
      });
      if (answer.ok) acknowledged.push(i);
      else refusal = answer;
    }
    if (refusal === undefined) throw new Error('the disk never filled up');
    expect([503, 507]).toContain(refusal.status);
    expect(refusal.headers.get('content-type')).toContain('application/problem+json');
    expect(((await refusal.json()) as { code: string }).code).toBe('UNAVAILABLE');
    expect(acknowledged.length).toBeGreaterThan(10);

    const complete = async (from: Member): Promise<void> => {
      for (const i of acknowledged) {
        const answer = await fetch(from.url(`key-${i}`));
        const bytes = Buffer.from(await answer.arrayBuffer());
        if (!answer.ok) throw new Error(`key-${i}: ${answer.status} ${bytes.toString()}`);
        expect(bytes.equals(Buffer.alloc(VALUE_BYTES, i))).toBe(true);
      }
    };
    await complete(node);
    const checks = async (from: Member): Promise<unknown> => {
      const answer = await fetch(`${from.rest}/readyz?verbose`);
      expect(answer.status).toBe(200);
      return ((await answer.json()) as { checks: unknown }).checks;
    };
    const full = { cluster: 'ok', disk: expect.stringContaining('takes no more data') };
    expect(await checks(node)).toMatchObject(full);
    expect(await kvstore(node.rest, 'put', 'late', 'x')).toEqual({
      code: 1,
      output: expect.stringContaining('the disk is full'),
    });
    // A periodic check writes this line, so it can come after the first refusal.
    await eventually('the full disk is logged', () => node.output.includes('takes no more data'));

    // After a restart on the full disk, the node serves its data, even if it logs to the same disk.
    expect(await node.stop()).toBe(0);
    expect(node.output.match(/takes no more data/g)).toHaveLength(1);
    const log = join(data, 'node.log');
    const restarted = await Member.start({
      dataDir: directory.path,
      launcher: ['sh', '-c', 'exec "$@" 2>"$0"', log],
    });
    await complete(restarted);
    expect(await checks(restarted)).toMatchObject(full);
    const refused = await fetch(restarted.url('after'), { method: 'PUT', body: 'x' });
    expect(await refused.text()).toMatch(/disk.* is full/);

    rmSync(ballast);
    const deadline = Date.now() + 10_000;
    let resumed = 0;
    while (resumed !== 201 && Date.now() < deadline) {
      resumed = (await fetch(restarted.url('after'), { method: 'PUT', body: 'x' })).status;
    }
    expect(resumed).toBe(201);
    const logged = (): string => readFileSync(log, 'utf8');
    while (!logged().includes('takes data again') && Date.now() < deadline) {
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    expect(logged()).toMatch(/takes no more data[^]*takes data again/);
    expect(await checks(restarted)).toMatchObject({ cluster: 'ok', disk: 'ok' });
    await restarted.kill();
    const again = await Member.start({ dataDir: directory.path });
    await complete(again);
    expect(await (await fetch(again.url('after'))).text()).toBe('x');
    await again.kill();
  } finally {
    await killLeftovers();
    unmount();
    directory.remove();
  }
});

test('a storage that runs out of space before the log does keeps serving reads, also after a restart', async () => {
  const directory = temporaryDirectory();
  const data = join(directory.path, 'data');
  mkdirSync(data);
  const { unmount } = mountTmpfs(data, 'size=200m,nr_inodes=200');
  const env = { KVSTORE_MEMTABLE_SIZE: '1MB', KVSTORE_NUM_MEMTABLES: '1' };
  try {
    let node = await Member.start({ dataDir: directory.path, env });
    const put = (key: string, bytes = 1) =>
      fetch(`${node.url(key)}?timeout=60s`, { method: 'PUT', body: Buffer.alloc(bytes, 1) });
    const read = async () => (await fetch(`${node.url('key-0')}?timeout=60s`)).status;
    const ballast = join(data, 'ballast');
    await exhaustInodes(ballast);
    for (let i = 0; i < 8; i++)
      expect([201, 503]).toContain((await put(`key-${i}`, VALUE_BYTES)).status);
    await eventually('writes are refused', async () =>
      /disk.* is full/.test(await (await put('small')).text()),
    );
    expect(await read()).toBe(200);

    await node.kill();
    node = await Member.start({ dataDir: directory.path, env });
    expect(await read()).toBe(200);
    expect((await fetch(`${node.rest}/readyz`)).status).toBe(200);
    rmSync(ballast, { recursive: true });
    await eventually('writes resume', async () => (await put('after')).ok);
    await node.kill();
  } finally {
    await killLeftovers();
    unmount();
    directory.remove();
  }
});
