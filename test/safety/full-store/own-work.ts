/**
 * What the suites share that give work without a client a volume that is too small for it. They are
 * several files, so that they wait side by side for history to be two minutes old.
 */
import { randomBytes } from 'node:crypto';
import type { KvClient } from '@kvstore/client';
import { eventually, IS_CI } from '@kvstore/testing';
import { FILLED_PREFIX } from './fillings.ts';
import { CASE_MS_MAX, MB, ONE_NODE, ONE_VOLUME, type Shape, THREE_NODES } from './small-store.ts';

/** Small files make the reserve for merges small, and so the room predictable. */
export const SMALL_FILES = { KVSTORE_MEMTABLE_SIZE: '8MB' };

/** CI uses one shape, and the run of the suite's group uses all. */
export function onEachShape({ inCi }: { readonly inCi: Shape }) {
  const shapes = IS_CI ? [inCi] : [ONE_NODE, THREE_NODES, ONE_VOLUME];
  return (title: string, run: (shape: Shape) => Promise<void>): void =>
    test.each(shapes)(`$title: ${title}`, run, CASE_MS_MAX);
}

export async function write(kv: KvClient, megabytes: number): Promise<void> {
  for (let n = 0; n < megabytes * 4; n++) {
    // The log may take a moment to give up its reserve.
    const put = () => kv.put(`${FILLED_PREFIX}${n}`, randomBytes(MB / 4));
    await eventually('the value is written', () => put().then(Boolean, () => false));
  }
}
