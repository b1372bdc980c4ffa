/** Turns the notices of a starting member into log lines for an operator. */
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { StartNotice } from '@kvstore/sequencer';
import { assertNever } from '@kvstore/std';
import { logSequencerNotice } from './sequencer-logging.ts';

export function logStartNotice(log: EventLog, notice: StartNotice): void {
  switch (notice.kind) {
    case 'foreign-member':
      logSequencerNotice(log, notice);
      return;
    case 'start-waits': {
      const { missing } = notice;
      log.event('warn', `no answer from ${missing.join(', ')}: too few members for a majority`, {
        nodes: missing,
        remedy: 'start them; this member takes part as soon as enough have answered',
      });
      return;
    }
    case 'older-copy': {
      const { reporter } = notice;
      const why =
        reporter === undefined
          ? 'it is missing entries that it has acknowledged'
          : `${reporter} remembers a later start of it`;
      log.event('error', `the data directory is an older copy, put back: ${why}`, {
        consequence: 'this member does not vote until it has fetched what is missing',
        remedy: 'no action is needed if all other members are running; start any that are stopped',
      });
      return;
    }
    case 'older-copy-waits': {
      const { missing } = notice;
      log.event('error', `an older copy is repaired once ${missing.join(', ')} has answered`, {
        nodes: missing,
        remedy: 'start the missing members, or replace this member with a node that has a new name',
      });
      return;
    }
    default:
      assertNever(notice);
  }
}
