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

const TESTDATA = join(import.meta.dirname, '../../../../../test/releases/testdata');

function breakingChanges(release: string, source: string): readonly string[] {
  const file = join(TESTDATA, `release-${release}/schema.graphql`);
  const [released, present] = [buildSchema(readFileSync(file, 'utf8')), buildSchema(source)];
  const defaults = findDangerousChanges(released, present).filter(
    // An absent `consistency` still means LINEARIZABLE. Only an edge tells the two apart.
    ({ type, description }) =>
      type === DangerousChangeType.ARG_DEFAULT_VALUE_CHANGE &&
      !description.endsWith('(consistency:) defaultValue was removed.'),
  );
  return [...findBreakingChanges(released, present), ...defaults].map(
    ({ description }) => description,
  );
}

test.each(['2176e1d4', 'f2b7a88e', 'de9cc9d3', '5aa8b6ef', 'b06a07b4', '74470262'])(
  'the schema has no breaking change since %s',
  (release) => {
    expect(breakingChanges(release, SCHEMA)).toEqual([]);
  },
);

test('a renamed field is detected as a breaking change', () => {
  expect(breakingChanges('f2b7a88e', SCHEMA.replaceAll(' key:', ' renamed:'))).toContainEqual(
    expect.stringContaining('.key was removed'),
  );
});
