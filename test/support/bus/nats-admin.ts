/**
 * Adds a NATS user with full permissions to a running cluster, so that a test can publish on all
 * subjects and delete streams. The nats-server is restarted with that user in its configuration.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NatsBus } from '@kvstore/bus';
import type { Cluster } from '../cluster.ts';

export const ADMIN = { user: 'admin', password: 'a-user-with-every-right' };

/** Resolves with a connection of that user once the cluster serves again. */
export async function becomeAdmin(cluster: Cluster, dataDir: string): Promise<NatsBus> {
  const path = join(dataDir, 'cluster/nats-1.conf');
  const user = `{ user: "${ADMIN.user}", password: "${ADMIN.password}" }`;
  const config = readFileSync(path, 'utf8');
  writeFileSync(path, config.replace('users: [', `users: [\n      ${user}`));
  await cluster.kill('nats-1');
  await cluster.startAgain('nats-1');
  const servers = cluster.file.nats.map(({ url }) => url);
  // Uses a gateway's inbox prefix, because the services may reply only to gateways.
  const inboxPrefix = 'kv.dev.inbox.gateway.raw';
  const bus = await NatsBus.connect({ servers, name: 'admin', inboxPrefix, ...ADMIN });
  await cluster.untilReady();
  return bus;
}
