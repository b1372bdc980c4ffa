/** A single node, or the only member of a cluster, that has made an encrypted backup and was stopped. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '../../support/cluster.ts';
import { Member } from '../../support/member.ts';
import { storeSettings } from '../fixtures.ts';
import { backUp } from './backups.ts';
import { removeRunFiles } from './killed-cluster.ts';

export const ONE_MEMBER = ['--layout', 'nodes', '--nodes', '1', '--nats', '1'];

/** Makes `node` and `backups` in the folder. */
export async function recordBackedUpNode(
  build: string,
  folder: string,
): Promise<{ readonly timeMs: number }> {
  mkdirSync(join(folder, 'backups'));
  const env = storeSettings(folder, 'plain');
  const node = await Member.start({ dataDir: join(folder, 'node'), build, env });
  await backUp(node.rest);
  await node.stop();
  return { timeMs: Date.now() };
}

/** Makes `cluster` and `backups` in the folder. */
export async function recordBackedUpMember(
  supervisor: string,
  folder: string,
): Promise<{ readonly timeMs: number }> {
  mkdirSync(join(folder, 'backups'));
  const dataDir = join(folder, 'cluster');
  const env = storeSettings(folder, 'plain');
  const cluster = await Cluster.start({ dataDir, args: ONE_MEMBER, env, main: supervisor });
  await backUp(cluster.http[0] as string);
  await cluster.stop();
  removeRunFiles(dataDir);
  return { timeMs: Date.now() };
}
