/**
 * Runs every case of every operation through every protocol. Each protocol must give the expected
 * reply, and all must agree.
 */
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import { failure } from '@kvstore/contract';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import type { Fields, OperationCases } from './case.ts';
import { coveredOperations as operations } from './covered.ts';
import { drivers } from './drivers.ts';
import { play, type Told } from './play.ts';

const gateway = gatewayForAllTests();

beforeEach(() => gateway.client.clear());

function driversOf({ isInGraphql = true }: OperationCases) {
  return Object.entries(drivers)
    .filter(([protocol]) => isInGraphql || protocol !== 'GraphQL')
    .map(([, connect]) => connect);
}

/** Masks restore tickets, which are random. */
function withoutRandom(results: readonly Told[]): unknown {
  const json = JSON.stringify(results).replaceAll(/"ticket":"[\da-f]{32}"/g, '"ticket":"random"');
  return JSON.parse(json);
}

describe.each(operations.map((each) => [each.method, each] as const))(
  '%s',
  (_method, operation) => {
    test.each(Object.entries(operation.cases))('%s', async (_name, steps) => {
      const results: Told[][] = [];
      for (const connect of driversOf(operation)) {
        gateway.client.clear();
        const driver = connect(gateway);
        try {
          results.push(await play(driver, gateway, operation, steps));
        } finally {
          driver.close();
        }
      }
      const [first, ...others] = results.map(withoutRandom);
      for (const each of others) expect(each).toEqual(first);
    });
  },
);

test.each(operations.map((each) => [each.method, each] as const))(
  '%s: a refusal by the cluster has the same code in every protocol',
  async (_method, operation) => {
    const steps = Object.values(operation.cases).flat();
    const request = steps.map((step) => 'ask' in step && step.ask).find((ask) => ask !== false);
    for (const code of ['NO_LEADER', 'OVERLOADED', 'DEADLINE_EXCEEDED'] as const) {
      for (const connect of driversOf(operation)) {
        gateway.client.failing = failure(code, 'As the cluster says.');
        const driver = connect(gateway);
        const result = await driver.ask(operation, request as Fields);
        driver.close();
        expect(result).toEqual({ code, detail: 'As the cluster says.' });
      }
    }
  },
);

test('an abort between two reads ends the stream of a large value', async () => {
  const kv = new KvClient(gateway.address);
  await kv.put('streamed', new Uint8Array(4_000_000));
  const abort = new AbortController();
  const stream = (await kv.getStream('streamed', { signal: abort.signal })) as ReadableStream;
  const reader = stream.getReader();
  await reader.read();
  reader.releaseLock();
  abort.abort();
  await expect(Array.fromAsync(stream)).rejects.toMatchObject({ name: 'AbortError' });
  await kv.delete('streamed');
});

test('the client reads a large value that is older than all history, and every version that is still in history', async () => {
  const kv = new KvClient(gateway.address);
  const [old, next] = ['x', 'y'].map((each) => each.repeat(400_000));
  await kv.put('a', old);
  await kv.put('b', '');
  await gateway.client.compact();
  const listed = async () => {
    for await (const entry of kv.list('a', { omitLarge: true })) return entry;
    return undefined;
  };
  const first = await listed();
  expect((await new Response(first?.stream()).text()) === old).toBe(true);
  await kv.put('a', next);
  const second = await listed();
  await kv.put('a', '');
  expect((await new Response(first?.stream()).text()) === old).toBe(true);
  expect((await new Response(second?.stream()).text()) === next).toBe(true);
  await kv.delete('a');
  await gateway.client.compact();
  await expect(new Response(second?.stream()).text()).rejects.toMatchObject({
    code: 'REVISION_COMPACTED',
  });
});
