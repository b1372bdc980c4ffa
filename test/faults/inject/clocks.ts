/** Injectors that set wall clocks. All of them need `settableClocks`. */
import type { Injector } from '../fault.ts';
import { readSetting, writeSetting } from '../preloaded/settings.ts';
import type { Need } from '../site.ts';
import { nodeOf } from '../victims.ts';

export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;

export const settableClocks: Need = ({ preload }) => preload('clock');

/** Moves the clocks of all processes, permanently. `folder` is the site's folder. */
export function shiftClocks(folder: string, byMs: number): void {
  writeSetting(folder, 'clock', (readSetting(folder, 'clock') ?? 0) + byMs);
}

/** Skews the clock of the victim's node relative to the others. */
export function skewClock(aheadMs: number): Injector {
  return async (target) => {
    const setting = `clock-${nodeOf(target)}` as const;
    writeSetting(target.site.folder, setting, aheadMs);
    return async () => writeSetting(target.site.folder, setting, 0);
  };
}
