import { THREE_NODES } from '../../faults/flags.ts';
import type { Subject } from '../line.ts';
import { alert, check, logLine, problem } from '../signals.ts';

const NAME_OF_MEMBER = {
  dependency: 'the name of a member',
  clusters: [THREE_NODES],
  signals: [check('members'), alert('MemberSilent')],
  withinSeconds: 30,
  mayBeUnready: 'victims',
} as const;

export const names: Subject = {
  title: 'Host names',
  remarks:
    'A name is [looked up](outgoing.md#host-names) only for a new connection, and no look-up uses the time of day. The times are for a resolver that gives up after 10 s.',
  lines: [
    {
      ...NAME_OF_MEMBER,
      kind: 'hangs',
      example: 'the member is down, and the resolver drops the queries',
      fault: 'dropped-name',
      signals: [
        problem('names', 'the resolver does not answer for …'),
        check('names', () => ['node-1'], 'machine-3.test'),
        logLine(() => ['node-1'], {
          red: 'the resolver does not answer for …',
          green: 'look-ups of … no longer time out',
        }),
      ],
    },
    { ...NAME_OF_MEMBER, kind: 'missing', example: 'its record is deleted', fault: 'unknown-name' },
    {
      ...NAME_OF_MEMBER,
      kind: 'replaced',
      example: 'its record has a wrong address',
      fault: 'misleading-name',
    },
  ],
};
