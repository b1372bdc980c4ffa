/** The jobs of the backup service that take disk space, as the status lists them (ADR 53). */
import type { OwnWork, RestoreState } from '@kvstore/contract';

export function restoreWork(state: RestoreState | undefined): readonly OwnWork[] {
  if (state === undefined || state.phase === 'done' || state.phase === 'failed') return [];
  return [{ name: 'a restore', remedy: '`kvstore backup list` shows its progress.' }];
}
