/** What a store shows while `feature_level_limit` holds it at the level of the newest release. */
import { FEATURE_LEVEL, LEVEL_FEATURES } from '@kvstore/state-machine';
import { eventually } from '@kvstore/testing';
import { NEWEST_LEVEL } from '../fixtures.ts';
import { call } from '../records/every-record.ts';

/** Long enough for the sessions of stopped gateways to expire on a busy machine. */
const SETTLES_MS = 180_000;

interface LevelStatus {
  readonly feature_level?: number;
  readonly feature_level_limit?: number | null;
  readonly upgrade_pending?: readonly string[];
  readonly waiting_for_level?: readonly string[];
}

/** Resolves when the store has this level, and no process is left to upgrade. */
export async function untilLevel(rest: string, level: number): Promise<LevelStatus> {
  let status: LevelStatus = {};
  await eventually(
    () => `the store settles at level ${level}: ${JSON.stringify(status)}`,
    async () => {
      status = (await (await call(rest, 'admin/status')).json()) as LevelStatus;
      return status.feature_level === level && status.upgrade_pending?.length === 0;
    },
    SETTLES_MS,
  );
  return status;
}

export async function expectHeld(rest: string): Promise<void> {
  const status = await untilLevel(rest, NEWEST_LEVEL);
  expect(status.feature_level_limit).toBe(NEWEST_LEVEL);
  const waiting = Object.entries(LEVEL_FEATURES)
    .filter(([needed]) => Number(needed) > NEWEST_LEVEL)
    .map(([needed, feature]) => `${feature} (level ${needed})`);
  expect(status.waiting_for_level).toEqual(waiting);
}

export async function expectReleased(rest: string): Promise<void> {
  const status = await untilLevel(rest, FEATURE_LEVEL);
  expect(status.feature_level_limit).toBeNull();
}
