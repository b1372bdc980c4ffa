/** Queries over the whole path: client, ReadIndex round, frames, replica, and back. */
import type { ClusterClient, KvEntry, QueryAnswer } from '@kvstore/cluster-client';
import { decodeUtf8, encodeUtf8, type LogTimeMs, SeededRandom } from '@kvstore/std';
import type { Query, RangeQuery, RangeResult, ReadPoint, ResultOf } from '@kvstore/state-machine';
import { eventually, history, LocalCluster, range } from '@kvstore/testing';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { del, get, put } from '../../support/requests.ts';
import { Loops } from '../../support/workloads/loops.ts';

const KEYS = 200;
const LINEARIZABLE = { consistency: { kind: 'linearizable' }, minRevision: undefined } as const;

let cluster: LocalCluster;
let client: ClusterClient;

beforeEach(async () => {
  cluster = new LocalCluster({ members: 3, openStores: lastingStores() });
  await cluster.startAll();
  client = cluster.client();
  await eventually('ready', () => client.notReadyReason === undefined);
});
afterEach(() => cluster.end());

function answered<Asked extends Query>(answer: QueryAnswer<Asked>): ResultOf<Asked> {
  if (answer.kind === 'failure') throw new Error(`${answer.code}: ${answer.detail}`);
  return answer.result;
}

async function ask<Asked extends Query>(query: Asked): Promise<ResultOf<Asked>> {
  return answered(await client.query(query, LINEARIZABLE, 5_000));
}

/** All pages of one listing. */
async function listed(query: RangeQuery): Promise<{ at: ReadPoint; pages: RangeResult[] }> {
  const pages: RangeResult[] = [await ask(query)];
  const { at } = pages[0]!;
  for (let last = pages[0]!; last.resumeAt !== undefined; pages.push(last)) {
    last = await ask({ ...query, at, resumeAt: last.resumeAt });
  }
  return { at, pages };
}

/** Changes, removes and adds keys, some of which expire soon, until it is stopped. */
function churn(random: SeededRandom): Loops {
  return new Loops(4, async () => {
    const key = `key-${random.below(KEYS)}`;
    const ttlMs = random.below(3) === 0 ? 1 + random.below(60) : undefined;
    const isRemoved = random.below(3) === 0;
    await client.write(isRemoved ? del(key) : put(key, 'changed', { ttlMs }), 5_000);
  });
}

/** The keys that were live at the read point, read one by one. */
async function liveAt({ revision, logTime }: ReadPoint): Promise<Map<string, KvEntry>> {
  const live = new Map<string, KvEntry>();
  for (let i = 0; i < KEYS; i++) {
    const key = `key-${i}`;
    const found = await client.get(get(key, { atRevision: revision }), 5_000);
    if (found.kind !== 'found') continue;
    const { expiresAt } = found.entry;
    if (expiresAt === undefined || expiresAt > (logTime as LogTimeMs)) live.set(key, found.entry);
  }
  return live;
}

test.each([false, true])(
  'pages have each key of one state once, whatever is written meanwhile (reverse: %p)',
  async (reverse) => {
    const writes = Array.from({ length: KEYS }, (_, i) =>
      client.write(put(`key-${i}`, 'first', { ttlMs: i % 4 === 0 ? 100 + i : undefined }), 5_000),
    );
    await Promise.all(writes);
    const writers = churn(new SeededRandom(reverse ? 1 : 2));
    const listings = [];
    for (let round = 0; round < 5; round++) {
      listings.push(await listed(range({ limit: 7, reverse })));
    }
    await writers.stop();
    for (const { at, pages } of listings) {
      const live = await liveAt(at);
      const expected = [...live.keys()].toSorted();
      const entries = pages.flatMap((page) => page.entries);
      const keys = entries.map(({ key }) => decodeUtf8(key));
      expect(keys).toEqual(reverse ? expected.reverse() : expected);
      for (const { key, record } of entries) {
        expect(record).toEqual(live.get(decodeUtf8(key)));
      }
    }
    expect(new Set(listings.map(({ at }) => at.revision)).size).toBeGreaterThan(1);
  },
);

test('a page has what was acknowledged before, a history every version, a count every key', async () => {
  for (const value of ['1', '2']) await client.write(put('a/b', value), 5_000);
  const other = put('x', 'y', { namespace: 'other' });
  await client.write(other, 5_000);
  expect((await ask(range({ give: 'keys' }))).entries).toMatchObject([{ version: 2 }]);
  const top = await ask(range({ delimiter: encodeUtf8('/') }));
  expect(top.prefixes.map(decodeUtf8)).toEqual(['a/']);
  expect((await ask(history('a/b'))).versions).toHaveLength(2);
  const { namespaces } = await ask({ kind: 'namespaces', at: undefined, resumeAt: undefined });
  expect(namespaces).toEqual([
    { name: 'default', keys: 1, bytes: 4 },
    { name: 'other', keys: 1, bytes: 2 },
  ]);
});

test('a revision above the present one is refused, and a query that waits for one times out', async () => {
  await client.write(put('a', '1'), 5_000);
  const at = { revision: 99 as ReadPoint['revision'], logTime: undefined };
  const future = await client.query(range({ at }), LINEARIZABLE, 5_000);
  expect(future).toMatchObject({ code: 'INVALID_ARGUMENT' });
  const late = await client.query(
    range(),
    { consistency: { kind: 'eventual' }, minRevision: at.revision },
    100,
  );
  expect(late).toMatchObject({ code: 'DEADLINE_EXCEEDED' });
  // The page before has shown that revision: a storage that lacks it would leave versions out.
  const page = history('a', { below: at.revision });
  const behind = await client.query(
    page,
    { consistency: { kind: 'eventual' }, minRevision: undefined },
    100,
  );
  expect(behind).toMatchObject({ code: 'DEADLINE_EXCEEDED' });
});

test('over a bus that drops and duplicates messages, a listing has all that was acknowledged before it', async () => {
  const random = new SeededRandom(5);
  let isLossy = false;
  const lossy = (_subject: string, deliver: () => void): void => {
    if (isLossy && random.below(100) < 5) return;
    deliver();
    if (isLossy && random.below(100) < 10) setTimeout(deliver, random.below(30));
  };
  const faulty = new LocalCluster({ members: 3, openStores: lastingStores(), delivery: lossy });
  await faulty.startAll();
  const gateways = [faulty.client(), faulty.client()];
  for (const each of gateways) {
    await eventually('it answers queries', async () => {
      return (await each.query(range(), LINEARIZABLE, 1_000)).kind === 'answered';
    });
  }
  isLossy = true;
  const acknowledged = new Map<string, number>();
  const writers = new Loops(4, async (writer, i) => {
    const key = `${writer}-${String(i).padStart(4, '0')}`;
    const result = await gateways[writer % 2]!.write(put(key, 'v'), 20_000);
    if (result.kind !== 'decided' || result.outcome.kind !== 'put') throw new Error(key);
    acknowledged.set(key, result.outcome.revision);
  });
  for (let round = 0; round < 8; round++) {
    const before = [...acknowledged];
    const pages: RangeResult[] = [];
    let next = range({ limit: 20, give: 'keys' });
    do {
      pages.push(answered(await gateways[round % 2]!.query(next, LINEARIZABLE, 20_000)));
      next = Object.assign({}, next, pages.at(-1));
    } while (next.resumeAt !== undefined);
    const found = new Map(
      pages.flatMap(({ entries }) => entries.map((each) => [decodeUtf8(each.key), each])),
    );
    for (const [key, revision] of before) expect(found.get(key)?.modRevision).toBe(revision);
    for (const { modRevision } of found.values()) {
      expect(modRevision).toBeLessThanOrEqual(pages[0]!.at.revision);
    }
  }
  await writers.stop();
  await faulty.end();
});
