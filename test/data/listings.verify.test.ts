/**
 * Pages of listings while the keys change: each listing is one revision, whichever gateway and
 * protocol serves a page, however late it is, and whichever storage was killed since the page
 * before.
 */
import { eventually, IS_CI } from '@kvstore/testing';
import { GrpcTestClient } from '../../apps/gateway/test-support/grpc-client.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { ChangingKeys, type Listed, type ListedEntry } from '../support/workloads/changing-keys.ts';
import { Cluster, eachLayout } from '../support/cluster.ts';

const KEYS = IS_CI ? 30_000 : 100_000;
const LIMIT = 1_000;
/** The number of gateways left after one storage has died. */
const GATEWAYS_LEFT = 2;

interface Request {
  readonly prefix?: string;
  readonly delimiter?: string;
  readonly reverse?: boolean;
  readonly keys_only?: boolean;
}

interface Page {
  readonly entries?: readonly ListedEntry[];
  readonly prefixes?: readonly string[];
  readonly next_cursor?: string;
  readonly revision: number;
}

type Ask = (
  request: Request & { readonly limit: number; readonly cursor: string },
) => Promise<Page>;

const clients: GrpcTestClient[] = [];
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
});
const directory = directoryForEachTest();

/** The ways to request a page: REST and gRPC at each gateway. */
function waysOf(cluster: Cluster): readonly Ask[] {
  return cluster.http.flatMap((http, gateway): readonly Ask[] => {
    const client = new GrpcTestClient(Number(cluster.grpc[gateway]?.split(':')[1]));
    clients.push(client);
    return [
      async (request) => {
        const query = new URLSearchParams(
          Object.entries(request)
            .filter(([, value]) => value !== '')
            .map(([name, value]): [string, string] => [name, String(value)]),
        );
        const answer = await fetch(`${http}/api/v1/keys?${query.toString()}`);
        const text = await answer.text();
        if (!answer.ok) throw new Error(text);
        return JSON.parse(text) as Page;
      },
      async (request) => {
        const page = await client.call<Page>('List', request);
        const isKeys = request.keys_only === true;
        const entries = page.entries?.map(({ key, version, mod_revision, value }) =>
          isKeys
            ? { key, version, mod_revision }
            : { key, version, mod_revision, value: `${value}` },
        );
        return { ...page, entries: entries ?? [] };
      },
    ];
  });
}

class Listing {
  readonly #request: Request;
  readonly #pages: Page[] = [];
  #moment = { notBefore: '', notAfter: '' };

  constructor(request: Request) {
    this.#request = request;
  }

  get isOver(): boolean {
    return this.#pages.length > 0 && !this.#pages.at(-1)?.next_cursor;
  }

  async begin(ask: Ask, keys: ChangingKeys): Promise<void> {
    const notBefore = await keys.now();
    await Promise.all([this.next(ask), keys.change()]);
    this.#moment = { notBefore, notAfter: await keys.now() };
  }

  async next(ask: Ask): Promise<void> {
    const cursor = this.#pages.at(-1)?.next_cursor ?? '';
    this.#pages.push(await ask({ ...this.#request, limit: LIMIT, cursor }));
  }

  get listed(): Listed {
    const revisions = new Set(this.#pages.map(({ revision }) => revision));
    expect(revisions.size).toBe(1);
    const { prefix = '', delimiter = '', reverse = false } = this.#request;
    const entries = this.#pages.flatMap((page) => page.entries ?? []);
    const prefixes = this.#pages.flatMap((page) => page.prefixes ?? []);
    const [revision] = [...revisions] as [number];
    return {
      revision,
      moment: this.#moment,
      prefix,
      delimiter,
      entries: reverse ? entries.toReversed() : entries,
      prefixes: reverse ? prefixes.toReversed() : prefixes,
    };
  }
}

/** The storage that answers the first gateway. */
async function homeOf(cluster: Cluster): Promise<string> {
  const reads = (): Promise<number[]> => {
    const storages = cluster.names('storage');
    return Promise.all(storages.map((name) => cluster.metric(name, 'kvstore_storage_reads_total')));
  };
  const before = await reads();
  for (let i = 0; i < 20; i++) await fetch(`${cluster.http[0]}/api/v1/keys?limit=1`);
  const more = (await reads()).map((each, i) => each - (before[i] as number));
  return cluster.names('storage')[more.indexOf(Math.max(...more))] as string;
}

/**
 * On a busy machine a gateway may register twice, which leaves an unused session that takes a
 * minute to expire.
 */
const ABLE_MS_MAX = 100_000;

/** Waits until every gateway has a storage that answers, and knows that all processes support listings. */
function untilListed(cluster: Cluster): Promise<void> {
  const isListed = async (): Promise<boolean> => {
    const answers = await Promise.all(cluster.http.map((http) => fetch(`${http}/api/v1/keys`)));
    return answers.every(({ ok }) => ok);
  };
  return eventually('every gateway lists keys', isListed, ABLE_MS_MAX);
}

test.each(eachLayout({ inCi: 'nodes' }))(
  `%s: pages of ${KEYS} keys that change are the keys of one revision, each once`,
  async (layout) => {
    const args = ['--no-restart'];
    const cluster = await Cluster.start({ dataDir: directory.path, layout, args });
    await untilListed(cluster);
    // Not all gateways are used, because killing a node also kills its gateway.
    const ways = waysOf(cluster).slice(0, GATEWAYS_LEFT * 2);
    const keys = new ChangingKeys(cluster.http[0] as string);
    await keys.fill(KEYS);

    // A client that reads only the first page can see that there is more.
    const first = (await (await fetch(`${cluster.http[0]}/api/v1/keys?limit=1000`)).json()) as Page;
    expect(first.entries?.length).toBeLessThanOrEqual(1_000);
    expect(first.next_cursor).toEqual(expect.any(String));

    const late = new Listing({ prefix: 'k/' });
    const listings = [
      new Listing({ prefix: 'k/' }),
      new Listing({ prefix: 'k/', reverse: true }),
      new Listing({ prefix: 'k/', keys_only: true }),
      new Listing({ prefix: 'k/0', delimiter: '/' }),
      new Listing({ prefix: 'k/0', delimiter: '/', reverse: true }),
    ];
    for (const [i, each] of [late, ...listings].entries()) {
      await each.begin(ways[i % ways.length] as Ask, keys);
    }
    const home = layout === 'nodes' ? 'node-3' : await homeOf(cluster);
    for (let page = 0; listings.some(({ isOver }) => !isOver); page++) {
      if (page === 3) await cluster.kill(home);
      if (page === 9) await cluster.startAgain(home);
      const ask = ways[page % ways.length] as Ask;
      const going = listings.filter(({ isOver }) => !isOver);
      await Promise.all([keys.change(), ...going.map((each) => each.next(ask))]);
    }
    for (const each of listings) keys.check(each.listed);

    await keys.untilEnded();
    const storages = cluster.processesOf('storage');
    await cluster.kill(...storages);
    await cluster.startAgain(...storages);
    await cluster.untilReady();
    await untilListed(cluster);
    for (let page = 0; !late.isOver; page++) await late.next(ways[page % ways.length] as Ask);
    keys.check(late.listed);
  },
);
