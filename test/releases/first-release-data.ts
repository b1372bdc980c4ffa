/**
 * Data directories that the first release, 66b2b92, has written: `test/releases/testdata/release-66b2b92`. Every later version opens
 * them whole.
 *
 * Both hold what `expectReleasedData` reads. One node was stopped, started again, and killed after
 * two further writes; the cluster of three went through the same, with one further write.
 */
import { fixturePath, unpack } from './fixtures.ts';

export function unpackReleasedData(name: 'one-node' | 'three-nodes', directory: string): void {
  unpack(fixturePath('66b2b92', `${name}.tar.gz`), directory);
}

interface Expected {
  readonly path: string;
  readonly value: string;
  readonly version: number;
  readonly revision: number;
  readonly headers?: Readonly<Record<string, string>>;
}

const EXPECTED: readonly Expected[] = [
  {
    path: 'greeting',
    value: 'hello',
    version: 1,
    revision: 1,
    headers: { 'content-type': 'text/plain' },
  },
  {
    path: 'unicode/%E2%9C%93',
    value: 'héllo ✓',
    version: 1,
    revision: 2,
    headers: { 'kv-tag-owner': 'ann', 'kv-tag-team': 'core' },
  },
  { path: 'counter?revision=7', value: 'value 5', version: 5, revision: 7 },
  { path: 'greeting?namespace=other', value: 'other', version: 1, revision: 25 },
  { path: 'order', value: 'once', version: 1, revision: 26 },
  { path: 'lease', value: 'long', version: 1, revision: 27 },
  { path: 'big', value: 'x'.repeat(300_000), version: 1, revision: 28 },
  { path: 'empty', value: '', version: 1, revision: 29 },
  { path: 'tail', value: 'after the restart', version: 1, revision: 30 },
];

export async function expectReleasedData(gateway: string): Promise<void> {
  for (const { path, value, version, revision, headers = {} } of EXPECTED) {
    const answer = await fetch(`${gateway}/api/v1/keys/${path}`);
    const found = {
      path,
      status: answer.status,
      value: await answer.text(),
      version: answer.headers.get('kv-version'),
      revision: answer.headers.get('kv-mod-revision'),
      headers: Object.fromEntries(
        Object.keys(headers).map((name) => [name, answer.headers.get(name)]),
      ),
    };
    expect(found).toEqual({
      path,
      status: 200,
      value,
      version: String(version),
      revision: String(revision),
      headers,
    });
  }
  const deleted = await fetch(`${gateway}/api/v1/keys/deleted`);
  expect(deleted.status).toBe(404);
}

/** Overwrites the key `counter`, whose version is ten behind the revision. */
export async function expectCounterWrite(gateway: string, version: number): Promise<void> {
  const put = await fetch(`${gateway}/api/v1/keys/counter`, { method: 'PUT', body: 'next' });
  expect(await put.json()).toMatchObject({ version, revision: version + 10 });
}
