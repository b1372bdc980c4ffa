/** `KV_GATEWAY_THREADS=4` runs any suite with that many gateway threads in each node and in each `GatewayHarness`. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { IS_CI } from '@kvstore/testing';

const VARIABLE = 'KV_GATEWAY_THREADS';

/** The part of a node's environment that sets its threads. */
export function threadVariables(): Readonly<Record<string, string>> {
  const count = process.env[VARIABLE];
  return count === undefined ? {} : { KVSTORE_GATEWAY_THREADS: count };
}

/** Scales a time limit that includes the start of a node, in which each thread loads the gateway's code. */
export function withThreadStarts(limitMs: number): number {
  return limitMs * Number(process.env[VARIABLE] ?? 1);
}

/** Defines the tests of another file in this one, with four threads, or two in CI. `path` begins at the root of the repository. */
export async function repeatWithThreads(path: string): Promise<void> {
  const before = process.env[VARIABLE];
  beforeAll(() => void (process.env[VARIABLE] = IS_CI ? '2' : '4'));
  afterAll(() => {
    if (before === undefined) Reflect.deleteProperty(process.env, VARIABLE);
    else process.env[VARIABLE] = before;
  });
  // The query string bypasses the module cache, because this process may have loaded the file
  // already.
  await import(`${pathToFileURL(join(import.meta.dirname, '../..', path)).href}?threads`);
}
