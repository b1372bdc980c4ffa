/** The configuration of people.md in 256 MiB: guests and one person take all that they may. */
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { SignJWT } from 'jose';
import { parse, stringify } from 'yaml';
import { Stage } from '../../heavy/stage.ts';
import { codeOf } from '../../support/quick-start.ts';
import { GreedyCaller } from './greedy-caller.ts';

const MIB = 1024 ** 2;
const ADMIN_TOKEN = 'the-token-0123456789';
const { publicKey, privateKey } = generateKeyPairSync('ed25519');

const stage = new Stage();
afterEach(() => stage.clear());

function tokenOf(sub: string): Promise<string> {
  const token = new SignJWT({ sub, iss: 'issuer', aud: 'kvstore' }).setExpirationTime('1h');
  return token.setProtectedHeader({ alg: 'EdDSA' }).sign(privateKey);
}

/** Only the issuer and its keys differ from the manual. */
function startNode() {
  const dataDir = stage.folder();
  const manual = parse(codeOf('docs/reference/people.md', 'Rights for each person', 'yaml')) as {
    readonly jwt: object;
  };
  const keys = join(dataDir, 'keys.json');
  writeFileSync(keys, JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }));
  writeFileSync(join(dataDir, 'kvstore.token'), ADMIN_TOKEN, { mode: 0o600 });
  const jwt = { ...manual.jwt, issuer: 'issuer', keys };
  writeFileSync(join(dataDir, 'kvstore.yaml'), stringify({ ...manual, jwt }));
  return stage.node(256, { dataDir });
}

function clientOf(origin: string, token: string): KvClient {
  const kv = new KvClient(origin, { namespace: 'board', token, timeout: '30s' });
  stage.defer(() => kv.close());
  return kv;
}

async function metricOf(url: string, name: string): Promise<number> {
  const text = await (await fetch(url)).text();
  return Number(new RegExp(`^${name}\\S* (\\S+)$`, 'm').exec(text)?.[1]);
}

async function fill(admin: KvClient, folder: string): Promise<void> {
  await Promise.all(Array.from({ length: 1_000 }, (_, n) => admin.put(`${folder}small/${n}`, n)));
  for (let n = 0; n < 40; n++) await admin.put(`${folder}medium/${n}`, randomBytes(100_000));
  await admin.put(`${folder}large`, randomBytes(12 * MIB));
}

test('the node lives, and another person can read, write and subscribe', async () => {
  const node = await startNode();
  const { rest, metrics } = node;
  const admin = clientOf(rest, ADMIN_TOKEN);
  for (const folder of ['public/', 'users/ann/']) await fill(admin, folder);
  const guest = new GreedyCaller(rest, 'public/');
  const ann = new GreedyCaller(rest, 'users/ann/', await tokenOf('ann'));
  const takeAll = async (caller: GreedyCaller): Promise<void> => {
    stage.defer(() => caller.stop());
    await caller.takeWindows();
    await caller.takeSubscriptions(20);
    await caller.takeWatches();
  };
  try {
    const compare = [
      { key: 'public/small/1', target: 'value', op: '=', value: 'x'.repeat(100_000) },
    ];
    const transaction = JSON.stringify({ namespace: 'board', compare });
    const lease = JSON.stringify({ namespace: 'board', ttl: '24h' });
    await Promise.all([takeAll(guest), takeAll(ann)]);
    guest.repeatDocuments();
    guest.repeat('transactions', () => ['POST', '/api/v1/transaction', transaction]);
    ann.repeat('leases', () => ['POST', '/api/v1/leases', lease]);
    const writing = new AbortController();
    const keyOf = (n: number) => `/api/v1/keys/users/ann/${n % 10}?namespace=board`;
    ann.repeat('writes', (n) => ['PUT', keyOf(n), transaction], writing.signal);
    await eventually(
      () => `the cache of documents has turned over: ${JSON.stringify(guest.taken)}`,
      () => (guest.taken['documents'] ?? 0) >= 400 || node.deaths.length > 0,
      300_000,
    );
    // The node cuts off stalled transfers after a minute, so they come last. The writes would
    // leave none of her bytes a second for an upload.
    writing.abort();
    await eventually('an upload has begun', async () => {
      ann.stallUpload();
      return (await metricOf(metrics, 'kvstore_gateway_uploads')) > 0;
    });
    await Promise.all([guest.stallTransfers(140), ann.stallTransfers(40)]);
    for (const resource of ['windows', 'subscriptions', 'watches']) {
      for (const { taken } of [guest, ann]) expect(taken[resource]).toBeGreaterThan(0);
    }
    for (const count of [guest.taken['transactions'], ann.taken['leases'], ann.taken['writes']])
      expect(count).toBeGreaterThan(0);
    expect(await metricOf(metrics, 'kvstore_gateway_answer_waits')).toBeGreaterThan(0);
    expect(await metricOf(metrics, 'kvstore_gateway_uploads')).toBeGreaterThan(0);

    const bob = clientOf(rest, await tokenOf('bob'));
    const newest = bob.watch('users/bob/', { current: true, limit: 50, reverse: true });
    await newest.ready;
    for (const bytes of [10, 100_000, 700_000]) {
      const value = randomBytes(bytes);
      await bob.put(`users/bob/${bytes}`, value);
      expect((await bob.get(`users/bob/${bytes}`))?.size).toBe(bytes);
      expect((await newest.next()).value?.key).toBe(`users/bob/${bytes}`);
    }
    expect((await Array.fromAsync(bob.list('public/medium/'))).length).toBe(40);
  } finally {
    // A death explains any other failure.
    expect(node.deaths).toEqual([]);
  }
}, 600_000);
