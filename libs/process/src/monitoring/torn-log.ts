import type { EventLog } from '@kvstore/lifecycle/logs';

/** The end of the log was half written when the machine died: reported, never silent. */
export function logTornTail(
  log: EventLog,
  { file, bytes }: { readonly file: string; readonly bytes: number },
): void {
  log.event('warn', 'cut a torn record from the end of the log', {
    path: file,
    bytes,
    cause: 'the machine or the process ended while it was written, or it was damaged right after',
    consequence:
      'in a cluster, this member votes only for a candidate that has the record, until every voter has answered',
  });
}
