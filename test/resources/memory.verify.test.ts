/**
 * A node in 256 MiB: it stores 1 GB, is killed and started three times, and has everything that it
 * acknowledged. A process that needs more than the limit is killed by the kernel, which fails the
 * test.
 */
import { MemoryCgroup } from '../support/host/memory-cgroup.ts';
import { killLeftovers, Member } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const LIMIT_BYTES = 256 * 1024 * 1024;
const VALUE_BYTES = 300_000;
const VALUES = 3_334;
const AT_ONCE = 16;

const group = MemoryCgroup.create(LIMIT_BYTES);
const directory = temporaryDirectory();

afterAll(async () => {
  await killLeftovers();
  await group?.remove();
  directory.remove();
});

const valueOf = (i: number): Buffer => Buffer.alloc(VALUE_BYTES, `value ${i} `);

/** Calls `step` for every number below `count`, with limited concurrency. */
async function each(count: number, step: (i: number) => Promise<void>): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await step(next++);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
}

/** Retries until the put is acknowledged, because a busy machine may refuse it or answer too late. */
async function put(node: Member, i: number): Promise<void> {
  const request = { method: 'PUT', body: valueOf(i) };
  while (!(await fetch(node.url(`key-${i}`), request)).ok) {
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

async function get(node: Member, i: number): Promise<Buffer> {
  let answer: Response;
  do answer = await fetch(node.url(`key-${i}`));
  while (answer.status === 429 || answer.status >= 500);
  expect(answer.status).toBe(200);
  return Buffer.from(await answer.arrayBuffer());
}

const where = group === undefined ? 'SKIPPED, it needs Linux, root and a memory cgroup: ' : '';

(group === undefined ? test.skip : test)(
  `${where}1 GB of values of 300 KB and three starts fit 256 MiB, and nothing is lost`,
  async () => {
    const node = await Member.start({ dataDir: directory.path, cgroup: group });
    await each(VALUES, (i) => put(node, i));
    for (let start = 0; start < 3; start++) {
      await node.restart();
    }
    await each(VALUES, async (i) => {
      expect((await get(node, i)).equals(valueOf(i))).toBe(true);
    });
    expect(await node.stop()).toBe(0);
  },
  900_000,
);
