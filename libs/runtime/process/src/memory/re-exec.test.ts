import { readFileSync } from 'node:fs';
import { type CommandLine, lowMemoryCommand, REUSING_ALLOCATOR } from './re-exec.ts';

const MIB = 1024 ** 2;
const leanCommand = (current: CommandLine) => lowMemoryCommand(current, 1200 * MIB);

test('a process re-executes itself once, with a fixed threshold and without large pages', () => {
  const lean = leanCommand({
    args: ['--use-largepages=silent', '--inspect'],
    env: { HOME: '/' },
  });
  expect(lean?.args).toEqual(['--inspect']);
  expect(lean?.env).toMatchObject({ HOME: '/', MALLOC_MMAP_THRESHOLD_: '40960' });
  expect(leanCommand(lean!)).toBeUndefined();
});

test('the settings of the start commands give way to the lean ones', () => {
  const lean = leanCommand({ args: [], env: REUSING_ALLOCATOR });
  expect(lean).toEqual(leanCommand({ args: [], env: {} }));
  expect(leanCommand(lean!)).toBeUndefined();
});

test.each([
  'package.json',
  'Dockerfile',
  'scripts/kvstore.bin',
  'apps/supervisor/src/cluster/topology.ts',
])('%s starts processes with the settings that are recognized as ours', (file) => {
  const text = readFileSync(new URL(`../../../../../${file}`, import.meta.url), 'utf8');
  for (const [name, value] of Object.entries(REUSING_ALLOCATOR))
    expect(text).toMatch(new RegExp(`${name}(=|-|: ')${value}\\b`));
});

test("the user's own allocator settings take precedence", () => {
  expect(leanCommand({ args: [], env: { MALLOC_MMAP_THRESHOLD_: '1' } })).toBeUndefined();
  const tuned = { MALLOC_MMAP_THRESHOLD_: '1' };
  const lean = leanCommand({ args: ['--use-largepages=silent'], env: tuned })!;
  expect(lean.args).toEqual([]);
  expect(lean.env).toMatchObject(tuned);
  expect(leanCommand(lean)).toBeUndefined();
  const { env } = leanCommand({ args: [], env: { MALLOC_ARENA_MAX: '1' } })!;
  expect(env['MALLOC_ARENA_MAX']).toBe('1');
});

test('the young generations are fitted to a small limit, unless the user has sized them', () => {
  const args = ['node', 'main.js', 'start'];
  const lean = lowMemoryCommand({ args, env: {} }, 256 * MIB)!;
  expect(lean.args).toEqual(['node', '--max-semi-space-size=2', 'main.js', 'start']);
  expect(lowMemoryCommand(lean, 256 * MIB)).toBeUndefined();
  const env = { NODE_OPTIONS: '--max_semi_space_size=16' };
  expect(lowMemoryCommand({ args, env }, 256 * MIB)?.args).toEqual(args);
});
