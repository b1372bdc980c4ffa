/**
 * A store that is empty at first, for the tests of what clients can do. They run against the one node of `npm start` and
 * against a cluster of each layout.
 */
import { freePort } from '@kvstore/testing';
import { Cluster, killLeftoverClusters, type Layout } from './cluster.ts';
import { killLeftovers, Member } from './member.ts';
import { temporaryDirectory } from './temporary-directory.ts';

export type StoreKind = 'npm start' | Layout;
type Variables = Readonly<Record<string, string>>;

/** The addresses of a store do not change during its lifetime. */
export interface Store {
  /** The REST URLs of all gateways. */
  readonly endpoints: readonly string[];
  /** The REST URL of the first gateway. */
  readonly rest: string;
  readonly grpc: string;
  readonly metrics: string;
  url(key: string): string;
  /** Kills all processes that serve or store, and resolves when they are back. */
  restart(): Promise<void>;
}

interface Running extends Omit<Store, 'url' | 'rest'> {
  /** Stops the store gracefully, and returns its exit code. */
  stop(): Promise<number | null>;
}

/**
 * Call this in a `describe` block or at the top of a file. The store runs for those tests, and must
 * stop cleanly after them.
 */
export function storeForTests(kind: StoreKind, env: Variables = {}): Store {
  let directory: ReturnType<typeof temporaryDirectory>;
  let running: Running | undefined;
  const store = (): Running => {
    if (running === undefined) throw new Error('the store starts before the first test');
    return running;
  };
  beforeAll(async () => {
    directory = temporaryDirectory();
    running = await (kind === 'npm start'
      ? startNode(directory.path, env)
      : startCluster(directory.path, kind, env));
  });
  afterAll(async () => {
    const code = await running?.stop();
    await killLeftovers();
    await killLeftoverClusters();
    directory.remove();
    expect(code).toBe(0);
  });
  const rest = (): string => store().endpoints[0] as string;
  return {
    get endpoints() {
      return store().endpoints;
    },
    get rest() {
      return rest();
    },
    get grpc() {
      return store().grpc;
    },
    get metrics() {
      return store().metrics;
    },
    url: (key) => `${rest()}/api/v1/keys/${key}`,
    restart: () => store().restart(),
  };
}

async function startNode(dataDir: string, env: Variables): Promise<Running> {
  const ports = { http: await freePort(), grpc: await freePort(), metrics: await freePort() };
  const node = await Member.start({ dataDir, env, ports });
  const { rest, grpc, metrics } = node;
  return {
    endpoints: [rest],
    grpc,
    metrics,
    restart: () => node.restart(),
    stop: () => node.stop(),
  };
}

async function startCluster(dataDir: string, layout: Layout, env: Variables): Promise<Running> {
  const cluster = await Cluster.start({ dataDir, layout, env });
  const [grpc = ''] = cluster.grpc;
  const [first = ''] = cluster.processesOf('gateway');
  return {
    endpoints: cluster.http,
    grpc,
    metrics: String(cluster.member(first).metrics),
    restart: async () => {
      // The supervisor restarts the killed processes.
      await cluster.kill(...cluster.processesOf('consensus', 'storage', 'gateway'));
      await cluster.untilReady();
    },
    stop: () => cluster.stop(),
  };
}
