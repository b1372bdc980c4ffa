/** What only etcd's API writes: a lease with a chosen id of 63 bits, and a key under it from a nested transaction. */
import { withoutFields } from './every-definition.ts';
import { ADMIN } from './every-record.ts';

const ID = '7587869753155676431';
const key = btoa('/registry/lease');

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

async function logIn(etcd: string) {
  const headers: Record<string, string> = {};
  const post = async (path: string, json: object): Promise<unknown> => {
    const answer = await fetch(`${etcd}/v3/${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(json),
    });
    if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
    return answer.json();
  };
  const login = await post('auth/authenticate', { name: ADMIN.username, password: ADMIN.password });
  headers['authorization'] = (login as { token: string }).token;
  return post;
}
