import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

const FILE = 'libs/testing/src/linearizability/several-keys.sampled.test.ts';

async function verify(untilSeconds: number): Promise<string> {
  // No test has this name: the file is loaded, and takes no time.
  const words = ['--config', 'jest.verify.config.mjs', '--testNamePattern', '^$', FILE];
  const { stdout } = await promisify(execFile)('npm', ['run', '-s', 'jest', '--', ...words], {
    cwd: join(__dirname, '..'),
    env: { ...process.env, VERIFY_UNTIL: String(untilSeconds) },
  });
  return stdout;
}

test('a file that has not begun in time is named as not run', async () => {
  expect(await verify(1)).toContain(`skipped: ${FILE}: NOT RUN`);
});

test('a file that begins in time is run', async () => {
  const said = await verify(Date.now() / 1_000 + 3_600);
  expect(said).toContain('skipped: ');
  expect(said).not.toContain('NOT RUN');
});
