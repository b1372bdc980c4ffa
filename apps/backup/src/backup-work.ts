/** The jobs of the backup service that take disk space, as the status lists them (ADR 53). */
import type { OwnWork, RestoreState } from '@kvstore/contract';

export function restoreWork(state: RestoreState | undefined): readonly OwnWork[] {
  if (state === undefined || state.phase === 'done' || state.phase === 'failed') return [];
  const remedy = '`kvstore backup list` shows its progress, and `kvstore backup cancel` stops it.';
  return [{ name: 'a restore', isAlwaysShown: true, remedy }];
}
