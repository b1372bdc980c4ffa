/**
 * A gateway for scan tests. Slices are short, and each can take seconds on a clock that the test
 * controls.
 */
import { KvClient } from '@kvstore/client';
import { GatewayHarness } from './gateway-harness.ts';

export interface ScanHarness {
  readonly gateway: GatewayHarness;
  kv: KvClient;
  /** Runs before each query, and returns how many milliseconds the query takes. */
  onQuery: () => number | Promise<number>;
  queries: number;
}

/** Creates the harness, and registers its Jest hooks in the calling file. */
export function scanHarness(): ScanHarness {
  const gateway = new GatewayHarness();
  const harness = { gateway } as ScanHarness;
  const { client } = gateway;
  const [now, query] = [performance.now.bind(performance), client.query.bind(client)];
  let clock: jest.SpyInstance;
  let aheadMs = 0;
  client.isTimeUp = () => true;
  client.query = async (...asked) => {
    harness.queries += 1;
    const ms = await harness.onQuery();
    aheadMs += ms;
    return query(...asked);
  };
  beforeAll(async () => {
    clock = jest.spyOn(performance, 'now').mockImplementation(() => now() + aheadMs);
    harness.onQuery = () => 0;
    await gateway.start();
    const { address } = gateway;
    harness.kv = new KvClient(address, { timeout: '60s', retry: false });
  });
  beforeEach(() => {
    client.clear();
    Object.assign(harness, { queries: 0, onQuery: () => 0 });
  });
  afterAll(async () => {
    await gateway.close();
    clock.mockRestore();
  });
  return harness;
}
