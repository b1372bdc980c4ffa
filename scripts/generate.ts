/**
 * `npm run generate` writes every generated file, and `npm run generate -- api go` only those of the
 * named steps. A step that lacks a program is skipped with a notice. A step that fails ends the run.
 *
 * Each step has its own process, because later steps import what the first one writes.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { GO_GENERATORS } from './api/go-stubs.ts';

const ROOT = join(import.meta.dirname, '..');
const STEPS = [
  { name: 'api', command: 'node scripts/api/generate.ts', needs: [] },
  { name: 'go', command: 'node scripts/api/go-stubs.ts', needs: GO_GENERATORS },
  { name: 'manifests', command: 'npm run -s manifests', needs: ['helm'] },
  { name: 'reference', command: 'npm run -s reference', needs: [] },
];

const wanted = process.argv.slice(2);
const names = STEPS.map(({ name }) => name);
const unknown = wanted.find((name) => !names.includes(name));
if (unknown !== undefined)
  fail(`There is no step "${unknown}". The steps are ${names.join(', ')}.`);

for (const { name, command, needs } of STEPS) {
  if (wanted.length > 0 && !wanted.includes(name)) continue;
  const missing = needs.filter((program) => !isInstalled(program));
  if (missing.length > 0) {
    console.error(`${name}: skipped, because PATH has no ${missing.join(', ')}`);
    continue;
  }
  const { status } = spawnSync(command, { cwd: ROOT, shell: true, stdio: 'inherit' });
  if (status !== 0) fail(`${name}: "${command}" failed`);
  console.log(`${name}: written`);
}

function isInstalled(program: string): boolean {
  return spawnSync(`command -v ${program}`, { shell: true }).status === 0;
}

function fail(message: string): never {
  console.error(message);
  process.exit(1);
}
