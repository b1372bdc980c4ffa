/** The newest release and this build get the same random documents of the released schema, and must answer alike. */
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LEVEL_FLOOR } from '@kvstore/state-machine';
import { type Dice, forSeeds } from '@kvstore/testing';
import {
  buildSchema,
  getNamedType,
  type GraphQLSchema,
  type GraphQLType,
  isObjectType,
} from 'graphql';
import { createClient } from 'graphql-ws';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { writeEveryDefinition } from './records/every-definition.ts';
import { fixturePath, NEWEST_RELEASE, releasedPackage } from './fixtures.ts';

const directory = directoryForEachTest();

const QUERIES = [
  'key(key: $key)',
  'key(key: $key, revision: 5)',
  'key(key: $key, namespace: "No")',
  'keys(first: 2, start: $key)',
  'keys(reverse: true, delimiter: "/")',
  'keys(first: 0)',
  'history(key: $key, first: 40)',
  'batchGet(keys: [$key, "", "none"])',
  'index(name: "mail", namespace: "shop", eq: null)',
  'traverse(index: "mail", namespace: "shop", start: "ada@example.org", follow: "/mail")',
  'schema(namespace: "shop", prefix: "users/")',
  'schema(prefix: "none/")',
  'schemaValidate(namespace: "shop", key: "users/a", text: "{}")',
  'lock(name: "free")',
  'lease(lease: "7")',
];
const MUTATIONS = [
  'put(input: { key: $key, text: "1", tags: { name: "a", value: "é\\n" }, ttlSeconds: 3600 })',
  'put(input: { key: $key, value: "/w==", conditions: { exists: false } })',
  'put(input: { key: $key })',
  'delete(input: { key: $key, strict: true })',
  'setTtl(input: { key: $key, ttlSeconds: 7200 })',
  'batchPut(input: { entries: [{ key: $key, text: "{}", ifVersion: 1 }] })',
  'batchDelete(input: { keys: [$key] })',
  'deleteRange(input: { prefix: "b/" })',
  'transaction(input: { operations: [{ type: ADD, key: $key, by: 2 }, { type: GET, key: "a" }] })',
  'transaction(input: { operations: [{ type: DELETE, key: $key, conditions: { text: "1" } }] })',
];

function selectionOf(declared: GraphQLType | undefined, dice: Dice): string {
  const type = getNamedType(declared);
  if (!isObjectType(type)) return '';
  // Cursors are left out, because they contain a time that differs between stores.
  const fields = Object.values(type.getFields()).filter(({ name }) => !/cursor/i.test(name));
  const selected = fields
    .filter(() => !dice.oneIn(3))
    .map(({ name, type: inner }) => {
      const alias = dice.oneIn(8) ? `my_${name}:` : '';
      const field = `${alias} ${name} ${selectionOf(inner, dice)}`;
      return dice.oneIn(8) ? `... on ${type.name} @include(if: $flag) { ${field} }` : field;
    });
  return `{ __typename ${selected.join('\n')} }`;
}

function randomRequest(schema: GraphQLSchema, dice: Dice): object {
  const isQuery = dice.oneIn(2);
  const root = isQuery ? schema.getQueryType() : schema.getMutationType();
  const field = dice.pick(isQuery ? QUERIES : MUTATIONS);
  const type = root?.getFields()[field.slice(0, field.indexOf('('))]?.type;
  const key = field.includes('$key') ? '$key: String!' : '';
  const query = `${isQuery ? 'query' : 'mutation'} ($flag: Boolean! ${key}) {
    __typename @skip(if: $flag) ${field} ${selectionOf(type, dice)} }`;
  const variables = {
    flag: dice.oneIn(2),
    key: dice.oneIn(20) ? 1 : dice.pick(['a', 'b/1', 'b/ü']),
  };
  return { query, variables };
}

const withoutTimes = (text: string) => text.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME');

/** The message of an error is for people, and may be reworded. Its code, path and other fields may not change. */
const withoutMessages = (text: string) =>
  text.replaceAll(/"(message|detail)":"(\\.|[^"\\])+"/g, '$1');

async function answerOf({ rest }: Member, request: object): Promise<string> {
  const headers = { 'content-type': 'application/json', 'x-request-id': 'same' };
  const body = JSON.stringify(request);
  const answer = await fetch(`${rest}/graphql?timeout=60s`, { method: 'POST', headers, body });
  return `${answer.status} ${withoutMessages(withoutTimes(await answer.text()))}`;
}

async function firstChanges({ rest }: Member, query: string): Promise<readonly string[]> {
  const client = createClient({ url: `${rest.replace('http', 'ws')}/graphql` });
  const results: string[] = [];
  for await (const result of client.iterate({ query, variables: { flag: true } })) {
    if (results.push(withoutTimes(JSON.stringify(result))) === 30) break;
  }
  await client.dispose();
  return results;
}

test('queries, mutations and subscriptions have the same answers, except for error messages', async () => {
  const schema = buildSchema(readFileSync(fixturePath(NEWEST_RELEASE, 'schema.graphql'), 'utf8'));
  const released = await Member.start({
    dataDir: mkdtempSync(join(directory.path, 'released')),
    build: releasedPackage(),
  });
  const present = await Member.start({
    dataDir: mkdtempSync(join(directory.path, 'present')),
    // A later level changes apply on purpose: counters become JSON.
    env: { KVSTORE_FEATURE_LEVEL_LIMIT: String(LEVEL_FLOOR) },
  });
  for (const { rest } of [released, present]) await writeEveryDefinition(rest);
  let succeeded = 0;
  await forSeeds(500, async (dice) => {
    const request = randomRequest(schema, dice);
    const [expected, answer] = await Promise.all([
      answerOf(released, request),
      answerOf(present, request),
    ]);
    expect({ request, answer }).toEqual({ request, answer: expected });
    if (answer.startsWith('200 {"data"')) succeeded++;
  });
  expect(succeeded).toBeGreaterThan(200);
  await forSeeds(10, async (dice) => {
    const query = `subscription ($flag: Boolean!) {
      watch(fromRevision: 0, previous: $flag) ${selectionOf(schema.getType('Change') ?? undefined, dice)} }`;
    expect(await firstChanges(present, query)).toEqual(await firstChanges(released, query));
  });
});
