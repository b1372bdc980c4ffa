/**
 * Adds what feature levels 20 to 23 can store to the store of `every-record.ts`, and reads it back. `etcd-records.ts` has
 * the id base and imported leases (levels 18, 19 and 24), and `promoted-store.ts` the states of regions (level 21).
 */
import { eventually } from '@kvstore/testing';
import { type Answer, answerOf, type Answers, call, senderTo } from './every-record.ts';

/** Releases from this feature level on have these records. */
export const LATER_RECORDS_LEVEL = 24;

export const LATER_KEYS = ['patched', 'visits'];
/** `LATER_KEYS`, three posts, and two blocks of a series. */
export const LATER_KEY_COUNT = LATER_KEYS.length + 5;

const SAMPLE_TIME = '2026-01-01T00:00:00Z';
const BY_LABEL = 'indexes/labels?namespace=blog&eq=raft';
const BY_TITLE = 'indexes/title?namespace=blog&eq=SNAPSHOTS';

/** A merge patch, and an addition that gives its new key a time to live. */
export async function writeLaterKeys(rest: string): Promise<void> {
  const send = senderTo(rest);
  await send('PUT', 'keys/patched', { json: { name: 'Ada', trial: true } });
  await send('PATCH', 'keys/patched', {
    json: { theme: 'dark', trial: null },
    headers: { 'content-type': 'application/merge-patch+json' },
  });
  const operations = [{ type: 'add', key: 'visits', by: 7, ttl_seconds: 30 * 86_400 }];
  await send('POST', 'transaction', { json: { operations } });
}

/** Indexes with options and a key that they leave out, a schema of dialect 2, and two samples with the same time. */
export async function writeLaterDefinitions(rest: string): Promise<void> {
  const send = senderTo(rest);
  const put = (path: string, json: unknown) => send('PUT', path, { json });
  const posts = { namespace: 'blog', prefix: 'posts/' };
  await put('admin/indexes/labels', { ...posts, fields: ['each:/labels'] });
  await put('admin/indexes/title', { ...posts, fields: ['nocase:/title'], unique: true });
  // The unknown keyword makes this a schema of dialect 2.
  await put('admin/schema?timeout=60s', {
    ...posts,
    schema: '{"type":"object","x-owner":"editors"}',
  });
  await put('keys/posts/1?namespace=blog', { title: 'Elections', labels: ['raft', 'leaders'] });
  await put('keys/posts/2?namespace=blog', { title: 'Snapshots', labels: ['lsm', 'raft'] });
  await put('keys/posts/draft?namespace=blog', {});
  for (const value of [1, 2]) {
    const samples = [{ time_ms: Date.parse(SAMPLE_TIME), value, keep_others: true }];
    await send('POST', 'series/clicks', { json: { namespace: 'blog', samples } });
  }
  await untilLaterIndexed(rest);
}

export async function untilLaterIndexed(rest: string): Promise<void> {
  for (const path of [BY_LABEL, BY_TITLE]) {
    await eventually(`${path} is answered`, async () => (await call(rest, path)).ok);
  }
}

/** Reads the definitions, what they have derived from the keys, and what they refuse. */
export async function readLaterDefinitions(rest: string): Promise<Answers> {
  const answers: Record<string, Answer> = {};
  const reads = {
    'index of elements': 'admin/indexes/labels?namespace=blog',
    'index without case': 'admin/indexes/title?namespace=blog',
    'rows of an element': BY_LABEL,
    'count of an element': `${BY_LABEL}&count_only=true`,
    'rows in another case': BY_TITLE,
    'schema of dialect 2': 'admin/schema?namespace=blog&prefix=posts/',
    'samples with the same time': `series/clicks?namespace=blog&from=${SAMPLE_TIME}&to=2026-01-02T00:00:00Z`,
  };
  for (const [name, path] of Object.entries(reads)) {
    answers[name] = await answerOf(await call(rest, path), path);
  }
  const refused = [
    ['a duplicate in another case', { title: 'ELECTIONS' }],
    ['a value against the schema', []],
  ] as const;
  for (const [name, json] of refused) {
    const path = 'keys/posts/3?namespace=blog&timeout=60s';
    answers[name] = await answerOf(await call(rest, path, { method: 'PUT', json }), path);
  }
  return answers;
}
