/** Runs a test file in a separate Jest process, with the project's configuration. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDirectory } from '../../test/support/temporary-directory.ts';

interface Run {
  readonly hasPassed: boolean;
  readonly output: string;
  /** The status of each test by its full name, in test order. */
  readonly statuses: Record<string, string>;
}

interface Report {
  readonly testResults: { assertionResults: { fullName: string; status: string }[] }[];
}

export async function runCases(source: string, variables: NodeJS.ProcessEnv = {}): Promise<Run> {
  const { path, remove } = temporaryDirectory();
  const report = join(path, 'report.json');
  writeFileSync(join(path, 'cases.test.ts'), source);
  const words = [
    'run',
    '-s',
    'jest',
    '--',
    '--roots',
    path,
    '--json',
    '--outputFile',
    report,
    '-i',
  ];
  // Any program will do as nats-server: it keeps the run from downloading one.
  const env = {
    ...process.env,
    KV_FAIL_ON_SKIP: '',
    KV_SUITES: undefined,
    KVSTORE_NATS_BIN: process.execPath,
    ...variables,
  };
  try {
    const ended = await new Promise<Omit<Run, 'statuses'>>((resolve) => {
      execFile('npm', words, { cwd: join(import.meta.dirname, '../..'), env }, (error, out, err) =>
        resolve({ hasPassed: error === null, output: err + out }),
      );
    });
    return { ...ended, statuses: existsSync(report) ? readStatuses(report) : {} };
  } finally {
    remove();
  }
}

function readStatuses(report: string): Run['statuses'] {
  const { testResults } = JSON.parse(readFileSync(report, 'utf8')) as Report;
  const tests = testResults.flatMap((file) => file.assertionResults);
  return Object.fromEntries(tests.map(({ fullName, status }) => [fullName, status]));
}
