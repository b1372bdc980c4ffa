/** Schemas in a cluster: no gateway writes with a stale one, and the cluster's own services are exempt. */
import { type ClusterClient, Definitions } from '@kvstore/cluster-client';
import { Access, KvApi, Stores } from '@kvstore/service';
import { SCHEMAS_LEVEL } from '@kvstore/state-machine';
import { encodeUtf8 } from '@kvstore/std';
import { eventually, LocalCluster } from '@kvstore/testing';
import { SCHEMA_KIND } from '@kvstore/features/schemas/apply';
import { SchemaGate } from '@kvstore/features/schemas/api';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { put } from '../../support/requests.ts';

const TIMEOUT_MS = 60_000;

let cluster: LocalCluster;
let clients: readonly ClusterClient[];
let gates: readonly SchemaGate[];
let gateways: readonly Stores[];

beforeAll(async () => {
  cluster = new LocalCluster({ members: 3, openStores: lastingStores() });
  await cluster.startAll();
  clients = cluster.nodes.map((node) => cluster.client(node));
  await eventually('the level has risen', () =>
    clients.every((each) => each.featureLevel >= SCHEMAS_LEVEL),
  );
  const access = new Access({ event: () => undefined });
  gates = clients.slice(1).map((client) => new SchemaGate(client));
  gateways = clients
    .slice(1)
    .map((client, at) => new Stores(client, new KvApi(client), access, gates[at]));
});
afterAll(async () => {
  await Promise.all(gates.map((gate) => gate.close()));
  await cluster.end();
});

/** From now on the only valid value is `version`. */
async function setSchema(namespace: string, version: number): Promise<void> {
  const body = encodeUtf8(
    JSON.stringify([{ version, compatibility: 'none', schema: { const: version } }]),
  );
  const id = { kind: SCHEMA_KIND, namespace, name: 'u/' };
  const done = await new Definitions(clients[0]!, 'test').set(id, body, undefined, TIMEOUT_MS);
  expect(done).toMatchObject({ kind: 'definition-changed' });
}

test('while a schema changes, each write is validated by a version that was in force during the write', async () => {
  const namespace = 'changing';
  await setSchema(namespace, 1);
  /** The last version whose change has begun, and the last one that was acknowledged. */
  let [begun, settled] = [1, 1];
  const accepted = new Set<number>();
  const refused = new Set<number>();
  const writers = Array.from({ length: 12 }, async (_, writer) => {
    const { kv } = gateways[writer % 2]!.of({ kind: 'caller', principal: `writer-${writer}` });
    while (settled < 8) {
      const first = settled;
      const value = first - 1 + (writer % 3);
      const done = await kv.put(put(`u/${writer}`, String(value), { namespace }), TIMEOUT_MS);
      const judgedBy = done.kind === 'put' ? value : Number(done.extra?.['schema_version']);
      expect([first <= judgedBy && judgedBy <= begun, done]).toEqual([true, done]);
      expect(judgedBy === value).toBe(done.kind === 'put');
      (done.kind === 'put' ? accepted : refused).add(judgedBy);
    }
  });
  const changing = async (): Promise<void> => {
    while (settled < 8) {
      await eventually(
        'writes have met this version',
        () => accepted.has(settled) && refused.has(settled),
      );
      await setSchema(namespace, ++begun);
      settled = begun;
    }
  };
  await Promise.all([changing(), ...writers]);
});

test('a restore or another service of the cluster writes what a user may not', async () => {
  const request = put('u/a', 'no JSON', { namespace: 'exempt' });
  await setSchema(request.namespace, 1);
  const { kv } = gateways[0]!.of({ kind: 'caller', principal: 'anonymous' });
  expect(await kv.put(request, TIMEOUT_MS)).toMatchObject({ code: 'SCHEMA_VIOLATION' });
  expect(await clients[1]!.write(request, TIMEOUT_MS)).toMatchObject({ outcome: { kind: 'put' } });
  expect(await kv.put(request, TIMEOUT_MS)).toMatchObject({ code: 'SCHEMA_VIOLATION' });
});
