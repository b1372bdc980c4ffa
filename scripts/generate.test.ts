import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

function generateWithoutPrograms(...steps: readonly string[]) {
  const script = join(import.meta.dirname, 'generate.ts');
  return spawnSync(process.execPath, [script, ...steps], {
    env: { PATH: '/nonexistent' },
    encoding: 'utf8',
  });
}

test('steps that lack a program are skipped, and name it', () => {
  const { status, stderr } = generateWithoutPrograms('go', 'manifests');
  expect(stderr).toMatch(/go: skipped.* protoc.*\nmanifests: skipped.* helm/);
  expect(status).toBe(0);
});

test.each([
  ['is unknown', 'og'],
  ['fails', 'api'],
])('a step that %s ends the run with exit code 1', (_what, step) => {
  expect(generateWithoutPrograms(step).status).toBe(1);
});
