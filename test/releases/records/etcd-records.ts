/**
 * What only the etcd port writes: a lease with a chosen id of 63 bits, a key under it from a nested transaction, and the
 * steps of an import from etcd.
 */
import { withoutFields } from './every-definition.ts';
import { ADMIN } from './every-record.ts';

const ID = '7587869753155676431';
const key = btoa('/registry/lease');

/** The release imports one lease before its last backup, and one after it. */
export const IMPORTED_LEASES = {
  inSegments: '7587869753155676432',
  inLog: '7587869753155676433',
} as const;

/** The id base of a store is above this after `advanceRevision`. */
export const ADVANCED_REVISION = 2 ** 44;

export async function writeEtcdRecords(etcd: string): Promise<void> {
  const post = await logIn(etcd);
  await post('lease/grant', { ID, TTL: 86_400 });
  const put = { request_put: { key, value: btoa('holder'), lease: ID } };
  await post('kv/txn', { success: [{ request_txn: { success: [put] } }] });
}

export async function readEtcdRecords(etcd: string): Promise<object> {
  const post = await logIn(etcd);
  const lease = await post('lease/timetolive', { ID, keys: true });
  return withoutFields({ lease, range: await post('kv/range', { key }) }, /^(header|TTL)$/);
}

/** Moves the revision and the id base of a new store: by `skip-ahead` into another generation, then by `advance` within it. */
export async function advanceRevision(etcd: string): Promise<void> {
  for (const revision of [ADVANCED_REVISION, ADVANCED_REVISION + 2 ** 32]) {
    await posterTo(etcd)('migration/revision', { revision, drop_history: true });
  }
}

export async function importLease(etcd: string, id: string): Promise<void> {
  const post = await logIn(etcd);
  await post('migration/lease', { ID: id, TTL: 80_000, grantedTTL: 90_000 });
  await post('kv/put', { key: btoa(`/registry/imported/${id}`), value: btoa('holder'), lease: id });
}

export async function readImportedLeases(etcd: string): Promise<object> {
  const post = await logIn(etcd);
  const leases: Record<string, unknown> = {};
  for (const [name, id] of Object.entries(IMPORTED_LEASES)) {
    leases[name] = await post('lease/timetolive', { ID: id, keys: true });
  }
  return withoutFields(leases, /^(header|TTL)$/);
}

async function logIn(etcd: string) {
  const login = { name: ADMIN.username, password: ADMIN.password };
  const { token } = (await posterTo(etcd)('auth/authenticate', login)) as { token: string };
  return posterTo(etcd, { authorization: token });
}

function posterTo(etcd: string, headers: Readonly<Record<string, string>> = {}) {
  return async (path: string, json: object): Promise<unknown> => {
    const answer = await fetch(`${etcd}/v3/${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(json),
    });
    if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
    return answer.json();
  };
}
