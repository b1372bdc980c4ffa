/** Turns the notices of a sequencer into log lines for an operator. */
import type { HeldBack } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { NodeContext } from '@kvstore/process';
import type { MemberChange, SequencerNotice } from '@kvstore/sequencer';
import { assertNever } from '@kvstore/std';
import { logClockNotice } from './clock-logging.ts';

export function logSequencerNotice(
  log: EventLog,
  notice: SequencerNotice,
  { hasNats = false }: Pick<NodeContext, 'hasNats'> = {},
): void {
  switch (notice.kind) {
    case 'leads':
      log.event('debug', 'this member leads', { term: notice.term });
      return;
    case 'leader-changed': {
      const { leader, before: previousLeader, term } = notice;
      const predecessorText = previousLeader === undefined ? '' : ` after ${previousLeader}`;
      log.event('info', `${leader} leads${predecessorText}`, { term });
      return;
    }
    case 'members-changed':
      log.event('info', notice.changes.map(describeChange).join('; '), {
        nodes: notice.voters.toSorted().join(', '),
      });
      return;
    case 'majority-lost':
      log.event('error', `the majority is lost: no answer from ${notice.silent.join(', ')}`, {
        consequence: 'no writes and no linearizable reads until enough of them are back',
        remedy: hasNats
          ? 'restart the stopped processes, nats-server first and then the members, and check the network between them'
          : 'restart the members that have stopped, and check the network between them',
      });
      return;
    case 'majority-back': {
      const { back: returnedMembers, leader, lostMs } = notice;
      const who = returnedMembers.length === 0 ? leader : returnedMembers.join(', ');
      const seconds = Math.round(lostMs / 1_000);
      log.event('info', `the majority is back after ${seconds} s, with ${who}`, { node: leader });
      return;
    }
    case 'foreign-member':
      log.event(
        'error',
        `${notice.node} is a member of another cluster with the same name: its messages are refused`,
        {
          remedy:
            'keep the data directories of both clusters, and stop the node that was started with an empty or wrong directory',
        },
      );
      return;
    case 'commit-stalled':
      log.event('warn', 'entries do not reach a majority although heartbeats do', {
        consequence:
          notice.action === 'resign'
            ? 'this leader steps down'
            : 'the connection for entries is reopened',
        remedy: hasNats
          ? 'check the load of the nats-server, and the disks of the members'
          : 'check the disk and the load of each member, and the network between members',
      });
      return;
    case 'disk-stalled':
      log.event('warn', 'the disk is stalled: this leader steps down', {
        remedy: 'check the disk of this member, and what else writes to it',
      });
      return;
    case 'disk-full-hands-over':
      log.event('warn', `the disk of this leader is full: leadership goes to ${notice.to}`, {
        remedy:
          'free space on this disk or enlarge it, or fix the failed write that this log names, so that this member can lead again',
      });
      return;
    case 'slow-hands-over':
      log.event('warn', `this leader is slow to apply an entry: leadership goes to ${notice.to}`);
      return;
    case 'leadership-goes': {
      const { to, inMs, priority, own: ownPriority } = notice;
      const seconds = Math.ceil(inMs / 1_000);
      log.event('info', `leadership goes to ${to} in ${seconds} s, if it keeps up until then`, {
        cause: `its priority is ${priority}, and this leader's is ${ownPriority}`,
      });
      return;
    }
    case 'held-back': {
      const { node, by: obstacle, priority, own: ownPriority } = notice;
      log.event('warn', `leadership does not go to ${node}: ${LEADERSHIP_OBSTACLES[obstacle]}`, {
        cause: `its priority is ${priority}, and this leader's is ${ownPriority}`,
      });
      return;
    }
    case 'overtaken':
      log.event(
        'warn',
        `the log no longer has the entries that ${readerOf(notice)} has to read next`,
        {
          index: notice.needs,
          first_index: notice.beginsAt,
          consequence: consequenceOf(notice),
        },
      );
      return;
    case 'log-full':
      log.event('error', 'the log has reached its size limit: writes are refused', {
        bytes: notice.bytes,
        index: notice.cutPoint,
        remedy:
          'bring the storages of a majority back; the log is compacted once they have flushed its entries',
      });
      return;
    case 'log-repaired':
      log.event('info', 'the log is repaired: this member votes as before');
      return;
    case 'silent': {
      const { node, part, silentMs } = notice;
      const seconds = Math.round(silentMs / 1_000);
      log.event('warn', `no answer from the ${part} of ${node} for ${seconds} s`, {
        cause:
          'the process has exited, hangs, is not taking part in the cluster, or is unreachable',
        consequence:
          'the other members continue without it, but the cluster tolerates fewer failures',
        remedy: `check the log of the ${part} of ${node}; restart the process if it has exited`,
      });
      return;
    }
    case 'heard-again':
      log.event('info', `the ${notice.part} of ${notice.node} answers again`, {
        duration_ms: Math.round(notice.silentMs),
      });
      return;
    case 'stuck':
      log.event('warn', `the ${notice.part} of ${notice.node} answers, but makes no progress`, {
        index: notice.index,
        consequence:
          'the other members continue without it, but the cluster tolerates fewer failures',
        remedy: `do not stop any other member; check the disk and the log of ${notice.node}`,
      });
      return;
    case 'advances-again':
      log.event('info', `the ${notice.part} of ${notice.node} makes progress again`);
      return;
    case 'base-installed':
      log.event('warn', "this log was behind the leader's and restarts from its base", {
        index: notice.index,
      });
      return;
    case 'clocks-ahead':
    case 'clocks-behind':
    case 'clock-skew':
      logClockNotice(log, notice);
      return;
    default:
      assertNever(notice);
  }
}

const LEADERSHIP_OBSTACLES: Readonly<Record<HeldBack, string>> = {
  silent: 'it does not answer',
  lags: 'its log is behind',
  'disk-full': 'its disk is full or faulty',
  learner: 'it does not vote yet',
};

function describeChange({ node, change }: MemberChange): string {
  switch (change) {
    case 'joins':
      return `${node} was added to the members: it votes when it has caught up`;
    case 'votes':
      return `${node} votes now`;
    case 'removed':
      return `${node} was removed from the members`;
    default:
      return `the priority of ${node} is ${change.priority} now`;
  }
}

type Overtaken = Extract<SequencerNotice, { kind: 'overtaken' }>;

function readerOf({ reader, node }: Overtaken): string {
  if (reader === 'archive') return 'the archive';
  if (reader === 'backup') return 'the backup service';
  // 'snapshot' means a storage that is receiving a snapshot.
  return reader === 'snapshot' ? `the storage of ${node}` : `the ${reader} of ${node}`;
}

function consequenceOf({ reader }: Overtaken): string {
  switch (reader) {
    case 'archive':
      return 'the archive begins a new epoch';
    case 'backup':
      return 'the time in between cannot be restored; the service makes a new backup';
    case 'consensus':
      return 'its log restarts from the base';
    case 'storage':
      return 'the storage fetches a snapshot from another storage';
    case 'snapshot':
      return 'the snapshot being received is too old, so the storage fetches another one';
    default:
      return assertNever(reader);
  }
}
