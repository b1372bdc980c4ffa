/** The log lines must tell an operator the leader, the members and the missing ones. */
import type { SequencerNotice } from '@kvstore/sequencer';
import { nodeId, term } from '@kvstore/std';
import { logSequencerNotice } from './sequencer-logging.ts';

const [n1, n2, n3] = [nodeId('node-1'), nodeId('node-2'), nodeId('node-3')] as const;

test.each<[SequencerNotice, string]>([
  [{ kind: 'leader-changed', leader: n1, before: undefined, term: term(1) }, 'node-1 leads'],
  [{ kind: 'leader-changed', leader: n2, before: n1, term: term(2) }, 'node-2 leads after node-1'],
  [
    { kind: 'members-changed', voters: [n1, n2], changes: [{ node: n3, change: 'joins' }] },
    'node-3 was added to the members: it votes when it has caught up',
  ],
  [
    {
      kind: 'members-changed',
      voters: [n1, n3],
      changes: [
        { node: n3, change: 'votes' },
        { node: n3, change: { priority: 5 } },
        { node: n2, change: 'removed' },
      ],
    },
    'node-3 votes now; the priority of node-3 is 5 now; node-2 was removed from the members',
  ],
  [
    { kind: 'majority-lost', silent: [n2, n3] },
    'the majority is lost: no answer from node-2, node-3',
  ],
  [
    { kind: 'majority-back', back: [n2], leader: n1, lostMs: 61_400 },
    'the majority is back after 61 s, with node-2',
  ],
  [
    { kind: 'disk-full-hands-over', to: n2 },
    'the disk of this leader is full: leadership goes to node-2',
  ],
  [
    { kind: 'silent', node: n2, part: 'storage', silentMs: 6_600 },
    'no answer from the storage of node-2 for 7 s',
  ],
  [
    { kind: 'heard-again', node: n2, part: 'consensus', silentMs: 9_000 },
    'the consensus of node-2 answers again',
  ],
  [
    { kind: 'leadership-goes', to: n2, inMs: 29_500, priority: 5, own: 0 },
    'leadership goes to node-2 in 30 s, if it keeps up until then',
  ],
  [
    { kind: 'held-back', node: n2, by: 'silent', priority: 5, own: 0 },
    'leadership does not go to node-2: it does not answer',
  ],
])('%j', (notice, line) => {
  const lines: string[] = [];
  logSequencerNotice({ event: (_, message) => void lines.push(message) }, notice);
  expect(lines).toEqual([line]);
});

test.each<SequencerNotice>([
  { kind: 'majority-lost', silent: [n2, n3] },
  { kind: 'commit-stalled', action: 'resign' },
])('the remedy of $kind names a nats-server only where there is one', (notice) => {
  const remedies: unknown[] = [];
  for (const hasNats of [true, false]) {
    logSequencerNotice(
      { event: (_level, _message, fields) => void remedies.push(fields?.remedy) },
      notice,
      { hasNats },
    );
  }
  expect(remedies).toEqual([expect.stringMatching(/nats/i), expect.not.stringMatching(/nats/i)]);
});
