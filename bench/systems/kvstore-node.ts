/** One durable node in one process: what `npm start` runs. */
import { join } from 'node:path';
import { REUSING_ALLOCATOR } from '../../libs/runtime/process/src/memory/re-exec.ts';
import { killLeftovers, Member } from '../../test/support/member.ts';
import type { Teardown } from '../teardown.ts';
import { THIS_CHECKOUT } from './checkout.ts';
import { kvstoreDialect } from './kvstore-dialect.ts';
import type { System } from './system.ts';

export interface KvstoreNode extends System {
  stop(): Promise<unknown>;
}

/**
 * `cpuProfiles`: a directory that receives a profile when the node exits. `settings`: variables of
 * the configuration.
 */
export async function startKvstoreNode(
  directory: string,
  cpuProfiles: string | undefined,
  teardown: Teardown,
  settings: Readonly<Record<string, string>> = {},
): Promise<KvstoreNode> {
  const profile = cpuProfiles && { NODE_OPTIONS: `--cpu-prof --cpu-prof-dir=${cpuProfiles}` };
  teardown.add(killLeftovers);
  const node = await Member.start({
    dataDir: directory,
    build: join(THIS_CHECKOUT, 'dist/package'),
    env: { ...REUSING_ALLOCATOR, ...profile, ...settings },
  });
  teardown.add(() => node.stop());
  return {
    name: 'kvstore',
    title: 'kvstore, one node',
    dialect: kvstoreDialect(),
    processes: () => [{ name: 'node-1', pid: node.pid }],
    endpoints: () => Promise.resolve({ http: node.rest, grpc: node.grpc }),
    metricsUrls: () => [node.metrics],
    stop: () => node.stop(),
  };
}
