/** One durable node in one process: what `npm start` runs. */
import { join } from 'node:path';
import { REUSING_ALLOCATOR } from '../../libs/runtime/process/src/memory/re-exec.ts';
import type { Teardown } from '../teardown.ts';
import { THIS_CHECKOUT } from './checkout.ts';
import { Child } from './child.ts';
import { kvstoreDialect } from './kvstore-dialect.ts';
import type { System } from './system.ts';

export interface KvstoreNode extends System {
  stop(): Promise<void>;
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
  checkout = THIS_CHECKOUT,
): Promise<KvstoreNode> {
  const profile = cpuProfiles === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${cpuProfiles}`];
  const child = new Child(
    {
      name: 'node-1',
      command: process.execPath,
      args: [...profile, join(checkout, 'dist/package/dist/standalone/main.js')],
      env: {
        KVSTORE_DATA_DIR: join(directory, 'data'),
        KVSTORE_HTTP_PORT: '0',
        KVSTORE_GRPC_PORT: '0',
        KVSTORE_METRICS_PORT: '0',
        ...REUSING_ALLOCATOR,
        ...settings,
      },
    },
    teardown,
  );
  const serving = await child.until('serving', () =>
    child.output.includes('curl') ? child.output : undefined,
  );
  const address = (pattern: RegExp): string => pattern.exec(serving)?.[1] ?? '';
  const http = address(/REST\s+(http:\/\/\S+)/);
  const grpc = address(/gRPC\s+(\S+)/);
  const metrics = address(/metrics\s+(http:\/\/\S+)/);
  return {
    name: 'kvstore',
    title: 'kvstore, one node',
    dialect: kvstoreDialect(),
    processes: () => [child.process],
    endpoints: () => Promise.resolve({ http, grpc }),
    metricsUrls: () => [metrics],
    stop: () => child.stop(),
  };
}
