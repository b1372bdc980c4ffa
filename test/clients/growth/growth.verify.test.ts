/**
 * The client keeps nothing of finished work, and the cost of calls is proportional to their number.
 * Each program has a process of its own, which reports its heap and CPU time.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { IS_CI } from '@kvstore/testing';
import { Member, root } from '../../support/member.ts';
import { directoryForAllTests } from '../../support/test-directory.ts';
import { CALLS } from './calls.ts';

interface Sample {
  readonly heapBytes: number;
  readonly cpuMs: number;
}

const TEST_MS = 900_000;
const EVENTS = IS_CI ? 100_000 : 1_000_000;
/** Ten bytes for each of 100,000 events would exceed it, and no object is smaller. */
const HEAP_GROWTH_BYTES_MAX = 900_000;
/** Ten times the calls cost ten times as much if they are linear, and a hundred times if quadratic. */
const BURST_FACTOR_MAX = { heap: 15, cpu: 25 };

const directory = directoryForAllTests();
let node: Member;

beforeAll(async () => {
  node = await Member.start({ dataDir: directory.path });
});

async function run(program: string, ...words: (string | number)[]): Promise<Sample[]> {
  const file = join(root, 'test/clients/growth', program);
  const flags = ['--expose-gc', '--no-flush-bytecode', '--conditions=kvstore-source'];
  const all = [...flags, file, node.rest, ...words.map(String)];
  const { stdout } = await promisify(execFile)(process.execPath, all, { timeout: TEST_MS });
  process.stdout.write(`${words[0]}: ${stdout}\n`);
  return JSON.parse(stdout) as Sample[];
}

test(
  `a program that watches, locks, works a queue and lags has the same heap after ${EVENTS} events`,
  async () => {
    const [early, late] = await run('steady-program.ts', 10_000, EVENTS);
    expect(late!.heapBytes - early!.heapBytes).toBeLessThan(HEAP_GROWTH_BYTES_MAX);
  },
  TEST_MS,
);

test.each(Object.keys(CALLS))(
  '%s is linear from 2,000 to 20,000 calls at once',
  async (name) => {
    // The first burst compiles the code. The next ones are so short that only their mean is steady.
    const sizes = [2_000, 2_000, 2_000, 2_000, 2_000, 20_000];
    const [, ...few] = await run('burst-program.ts', name, ...sizes);
    const many = few.pop() as Sample;
    const factorOf = (field: keyof Sample) =>
      many[field] / (few.reduce((sum, each) => sum + each[field], 0) / few.length);
    expect(factorOf('heapBytes')).toBeLessThan(BURST_FACTOR_MAX.heap);
    expect(factorOf('cpuMs')).toBeLessThan(BURST_FACTOR_MAX.cpu);
  },
  TEST_MS,
);
