/**
 * Error codes, options, metrics, commands and client functions that were released are still there,
 * apart from options that are refused with a remedy.
 * The reference pages are generated from the code, and a test keeps them current. After a release,
 * `RELEASED=1` adds its new names.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { REMOVED_OPTIONS } from '@kvstore/config';
import { root } from '../../support/member.ts';
import { clientNames } from './client-names.ts';
import { commandNames } from './command-names.ts';

const RELEASED = join(root, 'test/releases/testdata/released-names.txt');

/** For each page, the columns of its tables that programs depend on. */
const COLUMNS = {
  // Code, HTTP status, gRPC status.
  errors: [0, 2, 3],
  // Key, flag, variable.
  configuration: [0, 1, 2],
  // Name, type.
  metrics: [0, 1],
};

function referenceNames(): readonly string[] {
  return Object.entries(COLUMNS).flatMap(([page, columns]) =>
    readFileSync(join(root, `docs/reference/${page}.md`), 'utf8')
      .split('\n')
      .filter((line) => line.startsWith('| `'))
      .map((line) => {
        const cells = line.replaceAll('`', '').split('|').slice(1);
        return [page, ...columns.map((column) => cells[column]?.trim())].join(' ').trim();
      }),
  );
}

test('no name of a release is gone or has changed', () => {
  const now = new Set([...referenceNames(), ...commandNames(), ...clientNames()]);
  const released = readFileSync(RELEASED, 'utf8').trim().split('\n');
  const isRemoved = (line: string) =>
    REMOVED_OPTIONS.some(({ key }) => line.startsWith(`configuration ${key} `));
  expect(released.filter((line) => !now.has(line) && !isRemoved(line))).toEqual([]);
  if (process.env['RELEASED'] === '1') writeFileSync(RELEASED, `${[...now].join('\n')}\n`);
});
