/** The conditions of the machine that make figures misleading. */
import type { Machine } from './machine.ts';

const OTHER_CPU_PERCENT_MAX = 10;

export function machineWarnings({ fileSystem }: Machine): readonly string[] {
  return fileSystem === 'tmpfs' ? ['the data is on tmpfs, where fsync costs nothing'] : [];
}

/** `percent` is the CPU use of unrelated processes, in percent of one core. */
export function otherLoadWarnings(percent: number): readonly string[] {
  if (percent <= OTHER_CPU_PERCENT_MAX) return [];
  return [`something else used ${Math.round(percent)} % of a core`];
}
