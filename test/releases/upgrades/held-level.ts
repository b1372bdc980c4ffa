/** What a store shows and refuses while `feature_level_limit` holds it at the level of a release. */
import { FEATURE_LEVEL, LEVEL_FEATURES } from '@kvstore/state-machine';
import { eventually } from '@kvstore/testing';
import { call } from '../records/every-record.ts';
import { FOLDERS_AND_ORDER_LEVEL } from '../records/folders-and-order.ts';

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

/** Needs `FOLDERS_AND_ORDER_LEVEL`. */
export function setFolderQuota(rest: string): Promise<Response> {
  const json = { prefix: 'tried/', keys: 2 };
  return call(rest, 'admin/folder-quotas/tried', { method: 'PUT', json });
}

export async function expectHeldAt(rest: string, level: number): Promise<void> {
  await untilLevel(rest, level);
  const answer = await setFolderQuota(rest);
  const isRefused = level < FOLDERS_AND_ORDER_LEVEL;
  expect({
    isOk: answer.ok,
    namesRemedy: (await answer.text()).includes('restart without feature_level_limit'),
  }).toEqual({ isOk: !isRefused, namesRemedy: isRefused });
  const status = await untilLevel(rest, level);
  expect(status.feature_level_limit).toBe(level);
  const waiting = Object.entries(LEVEL_FEATURES)
    .filter(([needed]) => Number(needed) > level)
    .map(([needed, feature]) => `${feature} (level ${needed})`);
  expect(status.waiting_for_level).toEqual(waiting);
}

export async function expectReleased(rest: string): Promise<void> {
  const status = await untilLevel(rest, FEATURE_LEVEL);
  expect(status.feature_level_limit).toBeNull();
  expect((await setFolderQuota(rest)).ok).toBe(true);
}
