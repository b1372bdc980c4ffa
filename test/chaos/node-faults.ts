/** Faults that no signal makes: a node that is not heard, and one whose main thread stands still. */
import { existsSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import type { Fault, Target } from './fault.ts';

export async function silenced(
  { cluster, network, victims, note }: Target,
  { on, forMs }: Extract<Fault, { kind: 'silence' }>,
): Promise<void> {
  if (network === undefined) throw new Error('the scenario has no network of its own');
  const node = cluster.member(victims[0] as string).node as string;
  await network.set({ silence: { node, on } });
  note('silent', [node]);
  try {
    await sleep(forMs);
  } finally {
    await network.set({});
    note('heard', [node]);
  }
}

/** See `preloaded/stalls.ts`. */
export async function stalled(
  { cluster, victims, note }: Target,
  { forMs, times }: Extract<Fault, { kind: 'stalls' }>,
): Promise<void> {
  const node = cluster.member(victims[0] as string).node as string;
  const [order, done] = [`stall-${node}`, `stalled-${node}`].map((name) =>
    join(cluster.dataDir, name),
  ) as [string, string];
  const count = (): number => (existsSync(done) ? statSync(done).size : 0);
  const end = count() + times;
  writeFileSync(order, String(forMs));
  note('stalls', [node]);
  try {
    await eventually(`${node} has stood still ${times} times`, () => count() >= end);
  } finally {
    rmSync(order);
    note('stalls no more', [node]);
  }
}
