/** Each store through its usual client, with the default options. All of them store and parse JSON. */
import { readFileSync } from 'node:fs';
import { KvClient } from '@kvstore/client';
import { NATS_BUCKET, type Target } from './messages.ts';

export interface Store {
  get(key: string): Promise<unknown>;
  leaseGet?(key: string): Promise<unknown>;
  put(key: string, document: object): Promise<unknown>;
  close(): Promise<void> | void;
}

export async function openStore(target: Target): Promise<Store> {
  if (target.client === 'kvstore') return openKvstore(target);
  return target.client === 'etcd3' ? openEtcd(target) : openNatsKv(target);
}

function openKvstore({ address, login, usesFetch }: Target): Store {
  const kv = new KvClient(address, {
    ...(login && { user: login }),
    ...(usesFetch === true && { fetch }),
  });
  return {
    get: async (key) => (await kv.get(key))?.value,
    leaseGet: async (key) => (await kv.get(key, { consistency: 'lease' }))?.value,
    put: (key, document) => kv.put(key, document),
    close: () => kv.close(),
  };
}

async function openEtcd({ address, login }: Target): Promise<Store> {
  const { Etcd3 } = await import('etcd3');
  // gRPC does not read this variable by itself.
  const authority = () => readFileSync(String(process.env['NODE_EXTRA_CA_CERTS']));
  const etcd = new Etcd3({
    hosts: address,
    ...(login && { auth: login, credentials: { rootCertificate: authority() } }),
  });
  return {
    get: (key) => etcd.get(key).json(),
    put: (key, document) => etcd.put(key).value(JSON.stringify(document)).exec(),
    close: () => etcd.close(),
  };
}

async function openNatsKv({ address, login }: Target): Promise<Store> {
  const [{ connect }, { Kvm }] = await Promise.all([import('nats'), import('@nats-io/kv')]);
  const connection = await connect({
    servers: address,
    ...(login && { user: login.username, pass: login.password, tls: {} }),
  });
  const bucket = await new Kvm(connection).create(NATS_BUCKET);
  return {
    get: async (key) => (await bucket.get(key))?.json(),
    put: (key, document) => bucket.put(key, JSON.stringify(document)),
    close: () => connection.close(),
  };
}
