/** Logs notices about clocks that differ from log time, the cluster's shared time in the Raft log. */
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { ClockNotice } from '@kvstore/sequencer';
import { assertNever, roughDuration } from '@kvstore/std';

export function logClockNotice(log: EventLog, notice: ClockNotice): void {
  switch (notice.kind) {
    case 'clocks-ahead':
      log.event('warn', `the clock jumped ahead by ${roughDuration(notice.aheadMs)}`, {
        cause: 'the machine slept or was paused, or its clock was set',
        // `isFollowed` means that log time has jumped ahead too. After too many jumps, it catches
        // up slowly instead.
        consequence: notice.isFollowed
          ? 'whatever was due in between has expired; new TTLs count from now'
          : 'the clock keeps jumping: keys may expire early until it stops',
        remedy: 'none if it happened once; otherwise synchronize the clocks (NTP)',
      });
      return;
    case 'clocks-behind':
      log.event('warn', `the clock was set back by ${roughDuration(notice.behindMs)}`, {
        cause: 'the clocks of a majority were changed',
        consequence:
          'TTLs last up to a ninth longer until the clock has caught up, and do not count down while the store is down',
        remedy: 'none if the time is correct now; otherwise synchronize the clocks (NTP)',
      });
      return;
    case 'clock-skew': {
      const { node, aheadMs } = notice;
      const direction = aheadMs > 0 ? 'ahead of' : 'behind';
      log.event(
        'warn',
        `the clock of ${node} is ${roughDuration(Math.abs(aheadMs))} ${direction} the others`,
        {
          consequence:
            'data and backups follow the clocks of a majority, but that node may misjudge the expiry of tokens and certificates',
          remedy: `set the clock of ${node}, and keep it synchronized (NTP)`,
        },
      );
      return;
    }
    default:
      assertNever(notice);
  }
}
