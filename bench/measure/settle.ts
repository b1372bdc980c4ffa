/**
 * Waits for the background work after a fill, such as merges, which would otherwise distort the
 * next measurement.
 */
import { warn } from '../report/table.ts';
import type { System } from '../systems/system.ts';
import { useOver } from './measurement.ts';

const IDLE_PERCENT = 10;
const SECONDS_MAX = 300;

export async function settle(system: System): Promise<void> {
  for (let second = 0; second < SECONDS_MAX; second++) {
    if ((await useOver(system, 1_000)).percent < IDLE_PERCENT) return;
  }
  warn(`${system.name} is still busy: the next figures are too slow`);
}
