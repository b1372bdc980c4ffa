/** Adds a quota, an index, a schema, a sink and a time series to the store of `every-record.ts`, and reads them back. */
import { eventually } from '@kvstore/testing';
import { type Answer, answerOf, type Answers, call, senderTo } from './every-record.ts';

const SAMPLE_TIME = '2026-01-01T00:00:00Z';
const BY_MAIL = 'indexes/mail?namespace=shop&eq=ada@example.org';

export async function writeEveryDefinition(rest: string): Promise<void> {
  const send = senderTo(rest);
  const put = (path: string, json: unknown) => send('PUT', path, { json });
  const users = { namespace: 'shop', prefix: 'users/' };
  await put('admin/quotas/shop', { keys: 2, bytes: 1_000_000 });
  await put('admin/indexes/mail', { ...users, fields: ['/mail'], unique: true });
  await put('admin/schema?timeout=60s', {
    ...users,
    schema: '{"type":"object","required":["mail"]}',
  });
  await put('admin/sinks/search', { destination: 'pull', only_namespace: 'shop' });
  await put('keys/users/ada?namespace=shop', { mail: 'ada@example.org' });
  await put('keys/users/alan?namespace=shop', { mail: 'alan@example.org' });
  const samples = [20.5, 21, -3].map((value, i) => ({
    time_ms: Date.parse(SAMPLE_TIME) + 1_000 * i,
    value,
  }));
  await send('POST', 'series/room/1', { json: { namespace: 'sensors', samples } });
  await untilIndexed(rest);
}

export async function untilIndexed(rest: string): Promise<void> {
  await eventually('the index is built', async () => (await call(rest, BY_MAIL)).ok);
}

/** Reads the definitions, what they have derived from the keys, and what they refuse. */
export async function readEveryDefinition(rest: string): Promise<Answers> {
  const answers: Record<string, Answer> = {};
  const reads = {
    quota: 'admin/quotas/shop',
    index: 'admin/indexes/mail?namespace=shop',
    'rows of the index': BY_MAIL,
    schema: 'admin/schema?namespace=shop&prefix=users/',
    sink: 'admin/sinks/search',
    series: `series/room/1?namespace=sensors&from=${SAMPLE_TIME}&to=2026-01-02T00:00:00Z`,
  };
  for (const [name, path] of Object.entries(reads)) {
    answers[name] = await answerOf(await call(rest, path), path);
  }
  const refused = [
    ['a key above the quota', 'users/grace', { mail: 'grace@example.org' }],
    ['a duplicate in the index', 'users/alan', { mail: 'ada@example.org' }],
    ['a value against the schema', 'users/alan', {}],
  ] as const;
  for (const [name, key, json] of refused) {
    const path = `keys/${key}?namespace=shop&timeout=60s`;
    answers[name] = await answerOf(await call(rest, path, { method: 'PUT', json }), path);
  }
  // The lag of a sink grows with every write.
  return withoutFields(answers, /^lag/);
}

/** Leaves out the fields with these names, at any depth. */
export function withoutFields<T>(value: T, names: RegExp): T {
  return JSON.parse(JSON.stringify(value), (name, field: unknown) =>
    names.test(name) ? undefined : field,
  ) as T;
}
