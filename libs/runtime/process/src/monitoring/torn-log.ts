import type { EventLog } from '@kvstore/lifecycle/logs';

/**
 * Logs that a half-written record was cut from the end of the log after a crash. This must never go
 * unreported.
 */
export function logTornTail(
  log: EventLog,
  { file, bytes }: { readonly file: string; readonly bytes: number },
): void {
  log.event('warn', 'cut a torn record from the end of the log', {
    path: file,
    bytes,
    cause:
      'the machine or process stopped while the record was being written, or the record was damaged right after',
    consequence:
      'in a cluster, this member votes only for a candidate that has the record, until every voter has answered',
  });
}
