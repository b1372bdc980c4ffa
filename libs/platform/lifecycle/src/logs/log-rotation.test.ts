import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { logSize, rotateByRename } from './log-rotation.ts';

let directory: string;
let log: string;
let child: ChildProcess | undefined;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'kvstore-logs-'));
  log = join(directory, 'storage-1.log');
});
afterEach(async () => {
  if (child?.exitCode === null && child.kill('SIGKILL')) await once(child, 'exit');
  child = undefined;
  rmSync(directory, { recursive: true });
});

function startWriter(): ChildProcess {
  const file = openSync(log, 'a');
  const script = join(import.meta.dirname, 'log-writer.test-support.ts');
  child = spawn(process.execPath, ['--conditions=kvstore-source', '--no-warnings', script, log], {
    stdio: ['ignore', file, file],
  });
  closeSync(file);
  return child;
}

/** The log files, oldest first. */
function files(): readonly string[] {
  const names = readdirSync(directory).filter((name) => /^storage-1\.log(\.\d+)?$/.test(name));
  return names.toSorted((a, b) => Number(b.split('.')[2] ?? 0) - Number(a.split('.')[2] ?? 0));
}

/** Stops the writer, and checks that the files have each of its lines once, in order. */
async function expectEveryLine(writer: ChildProcess): Promise<void> {
  writer.kill('SIGTERM');
  await once(writer, 'exit');
  const text = files().map((name) => readFileSync(join(directory, name), 'utf8'));
  for (const thread of ['main', 'worker']) {
    const numbers = [...text.join('').matchAll(new RegExp(`"${thread} (\\d+)"`, 'g'))];
    expect(numbers.length).toBeGreaterThan(0);
    expect(numbers.findIndex(([, number], i) => number !== `${i}`)).toBe(-1);
  }
  // Output that bypasses the logger, like the fatal errors of Node.js, is kept too.
  expect(text.at(-1)).toContain('last words\n');
}

test('two threads log while their process rotates its log, and no line is lost or doubled', async () => {
  const writer = startWriter();
  await eventually('rotated forty times', () => existsSync(`${log}.40`), 60_000);
  await expectEveryLine(writer);
}, 90_000);

test('output that cannot be copied stays in the log, and is rotated later', async () => {
  mkdirSync(`${log}.next`);
  const writer = startWriter();
  await eventually('it is far beyond its limit', () => logSize(log) > 1_000_000, 60_000);
  expect(files()).toEqual(['storage-1.log']);
  rmSync(`${log}.next`, { recursive: true });
  await eventually('rotated', () => existsSync(`${log}.1`));
  await expectEveryLine(writer);
}, 90_000);

test('a limited number of files is kept, and the newest has the lowest number', () => {
  const rotation = { bytes: 4, files: 2, checkMs: 0 };
  for (const text of ['one\n', 'two\n', 'three\n', 'four\n']) {
    writeFileSync(log, text);
    expect(rotateByRename(log, rotation)).toBe(true);
  }
  expect(files()).toEqual(['storage-1.log.2', 'storage-1.log.1']);
  expect(readFileSync(`${log}.1`, 'utf8')).toBe('four\n');
  expect(readFileSync(`${log}.2`, 'utf8')).toBe('three\n');
  writeFileSync(log, 'abc');
  expect(rotateByRename(log, rotation)).toBe(false);
});
