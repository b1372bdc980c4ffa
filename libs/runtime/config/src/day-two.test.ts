import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { loadConfig } from './config-loader.ts';

const GB = 1024 ** 3;

async function load(files: Record<string, string>, env: Record<string, string> = {}) {
  const readFile = (path: string) => (path in files ? Buffer.from(files[path]!) : undefined);
  const outcome = await loadConfig(FEATURE_OPTIONS, {
    argv: [],
    env,
    readFile,
    exists: () => false,
  });
  if (outcome.kind !== 'config') throw new Error('no configuration');
  return outcome;
}

describe('/etc/kvstore/kvstore.yaml', () => {
  const system = { '/etc/kvstore/kvstore.yaml': 'cluster: shop\nhttp_port: 81' };

  test('is read when there is no other file, with a notice', async () => {
    expect(await load(system)).toMatchObject({
      config: { cluster: 'shop' },
      systemFile: '/etc/kvstore/kvstore.yaml',
    });
  });

  test.each([
    ['one of the working directory', 'kvstore.yaml', {}],
    ['one that is named', 'own.yaml', { KVSTORE_CONFIG: 'own.yaml' }],
  ])('is not read together with %s', async (_, path, env) => {
    const outcome = await load({ ...system, [path]: 'cluster: own' }, env);
    expect(outcome.config).toMatchObject({ cluster: 'own', httpPort: 8080 });
    expect(outcome.systemFile).toBeUndefined();
  });

  test('is named in its errors', async () => {
    await expect(load({ '/etc/kvstore/kvstore.yaml': 'clustr: a' })).rejects.toThrow(
      'unknown key of /etc/kvstore/kvstore.yaml "clustr"; the nearest is cluster',
    );
  });
});

describe('a node without node_id', () => {
  const peers = { KVSTORE_PEERS: 'node-1=kv-0.kv:4300,node-4=kv-1.kv:4300' };

  test('takes the id that peers lists for its link_address', async () => {
    const { config } = await load({}, { ...peers, KVSTORE_LINK_ADDRESS: 'kv-1.kv' });
    expect(config.nodeId).toBe('node-4');
  });

  test('is refused at an address that peers does not have: it would be a second node-1', async () => {
    await expect(load({}, { ...peers, KVSTORE_LINK_ADDRESS: 'kv-2.kv' })).rejects.toThrow(
      'peers has no node at link_address kv-2.kv',
    );
  });

  test('differs from a node with node_id, which keeps its id', async () => {
    const env = { ...peers, KVSTORE_LINK_ADDRESS: 'kv-1.kv', KVSTORE_NODE_ID: 'node-1' };
    expect((await load({}, env)).config.nodeId).toBe('node-1');
  });
});

describe('capacity_planning', () => {
  const planOf = async (metrics: string) =>
    (await load({ 'kvstore.yaml': `capacity_planning:\n  metrics: ${metrics}` })).config
      .capacityMetrics;

  test('has default thresholds and horizons', async () => {
    expect((await load({})).config.capacityMetrics).toEqual({
      storage: { current: 0, growth: undefined, periods: 12, warning: 0.8, critical: 0.9 },
      requests: { current: 0, growth: undefined, periods: 4, warning: 0.7, critical: 0.85 },
    });
  });

  test('is read from a complete example section', async () => {
    const plan = await planOf(`
    - { name: storage_growth, current: 500GB, growth_rate: 10GB/month, projection_months: 6,
        threshold_warning: 60%, threshold_critical: 75% }
    - { name: request_rate_growth, current: 10K QPS, growth_rate: 15%/quarter,
        projection_quarters: 8, threshold_warning: 50% of capacity }`);
    expect(plan).toEqual({
      storage: { current: 500 * GB, growth: 10 * GB, periods: 6, warning: 0.6, critical: 0.75 },
      requests: { current: 10_000, growth: 0.15, periods: 8, warning: 0.5, critical: 0.85 },
    });
  });

  test.each([
    ['[{ name: disk }]', 'name: expected storage_growth or request_rate_growth'],
    ['[{ name: storage_growth, growth_rate: 10GB }]', 'expected something like "10GB/month"'],
    ['[{ name: storage_growth, threshold_warning: 0.8 }]', 'expected something like "80%"'],
    ['[{ name: storage_growth, threshold_warning: 95% }]', 'is above its threshold_critical'],
    ['[{ name: storage_growth, projection_quarters: 4 }]', 'projection_quarters'],
    ['[{ name: storage_growth }, { name: storage_growth }]', 'storage_growth is listed twice'],
  ])('%s is refused', async (metrics, why) => {
    await expect(planOf(metrics)).rejects.toThrow(why);
  });
});
