/** Queries that were written against a released schema stay valid, and keep their defaults. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  buildSchema,
  DangerousChangeType,
  findBreakingChanges,
  findDangerousChanges,
} from 'graphql';
import { SCHEMA } from '../schema.ts';

const RELEASED = join(
  import.meta.dirname,
  '../../../../../testdata/release-2176e1d4/schema.graphql',
);

function breakingChanges(source: string): readonly string[] {
  const [released, present] = [buildSchema(readFileSync(RELEASED, 'utf8')), buildSchema(source)];
  const defaults = findDangerousChanges(released, present).filter(
    ({ type }) => type === DangerousChangeType.ARG_DEFAULT_VALUE_CHANGE,
  );
  return [...findBreakingChanges(released, present), ...defaults].map(
    ({ description }) => description,
  );
}

test('the schema has no breaking change since the release', () => {
  expect(breakingChanges(SCHEMA)).toEqual([]);
});

test('a renamed field would be seen', () => {
  expect(breakingChanges(SCHEMA.replaceAll(' key:', ' renamed:'))).toContainEqual(
    expect.stringContaining('.key was removed'),
  );
});
