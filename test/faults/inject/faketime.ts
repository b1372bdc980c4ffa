/** Sets the clocks of single processes with libfaketime, which also reaches OpenSSL and `new Date()`. */
import { join } from 'node:path';
import { fakeClock, setFakeClock } from '../../support/host/faketime.ts';
import type { Injector } from '../fault.ts';
import type { Need } from '../site.ts';

export const libfaketime: Need = ({ folder, setVariables, preload }) => {
  setVariables(fakeClock(join(folder, 'faketime')));
  preload('faketime');
};

/** Skews the clock of each victim, until the repair or its restart. Needs `libfaketime`. */
export function wrongClock(aheadMs: number): Injector {
  return async ({ site, cluster, victims }) => {
    const files = victims.map((name) => join(site.folder, `faketime-${cluster.member(name).pid}`));
    const set = (ms: number) => Promise.all(files.map((file) => setFakeClock(file, ms)));
    await set(aheadMs);
    return () => set(0);
  };
}
