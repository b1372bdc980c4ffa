import { readFileSync } from 'node:fs';
import { lowMemoryCommand, REUSING_ALLOCATOR } from './re-exec.ts';

test('a process re-executes itself once, with a fixed threshold and without large pages', () => {
  const lean = lowMemoryCommand({
    args: ['--use-largepages=silent', '--inspect'],
    env: { HOME: '/' },
  });
  expect(lean?.args).toEqual(['--inspect']);
  expect(lean?.env).toMatchObject({ HOME: '/', MALLOC_MMAP_THRESHOLD_: '40960' });
  expect(lowMemoryCommand(lean!)).toBeUndefined();
});

test('the settings of the start commands give way to the lean ones', () => {
  const lean = lowMemoryCommand({ args: [], env: REUSING_ALLOCATOR });
  expect(lean).toEqual(lowMemoryCommand({ args: [], env: {} }));
  expect(lowMemoryCommand(lean!)).toBeUndefined();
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
  expect(lowMemoryCommand({ args: [], env: { MALLOC_MMAP_THRESHOLD_: '1' } })).toBeUndefined();
  const tuned = { MALLOC_MMAP_THRESHOLD_: '1' };
  const lean = lowMemoryCommand({ args: ['--use-largepages=silent'], env: tuned })!;
  expect(lean.args).toEqual([]);
  expect(lean.env).toMatchObject(tuned);
  expect(lowMemoryCommand(lean)).toBeUndefined();
  const { env } = lowMemoryCommand({ args: [], env: { MALLOC_ARENA_MAX: '1' } })!;
  expect(env['MALLOC_ARENA_MAX']).toBe('1');
});
