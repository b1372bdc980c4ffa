import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const FUNCTIONS = 1_000;
/** Halfway between what the waiting jobs take, 50 MiB, and the graphs of all finished ones, 380 MiB. */
const COMPILER_MIB_MAX = 215;

/** Calls distinct functions in turn, so that all get hot together, until Maglev has compiled them. */
const BURST = `
  import { getHeapStatistics } from 'node:v8';
  import { compileEarly } from '${new URL('./compile-early.ts', import.meta.url).href}';
  compileEarly();
  const body = 'if (x & 1) x = (x + o.a) | 0; else o.a = x & 255;'.repeat(20);
  let waiting = Array.from(
    { length: ${FUNCTIONS} },
    (_, n) => new Function('x', 'o', body + 'return x + ' + n),
  );
  const state = { a: 1 };
  for (let x = 0; waiting.length > 0; x++) {
    for (const run of waiting) run(x, state);
    waiting = waiting.filter((run) => !%ActiveTierIsMaglev(run));
  }
  console.log(getHeapStatistics().peak_malloced_memory / 2 ** 20);
`;

test('the compiler frees finished jobs while other functions wait for it', async () => {
  const flags = ['--allow-natives-syntax', '--no-turbofan', '--input-type=module'];
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '--eval', BURST]);
  expect(Number.parseFloat(stdout)).toBeLessThan(COMPILER_MIB_MAX);
}, 60_000);
