import { failure, type MemberList, type MemberRequest } from '@kvstore/contract';
import { nodeId } from '@kvstore/std';
import { type Replacement, replaceMember } from './replace-member.ts';

interface Case extends Partial<Pick<Replacement, 'lost' | 'membership'>> {
  readonly calledHere?: readonly string[];
  /** The number of removal attempts that fail first. */
  readonly failures?: number;
}

/** node-4 is new, and node-1 does not answer. Returns the remaining members and the logged problems. */
async function replace({ lost, membership = 'joined', calledHere = [], failures = 0 }: Case) {
  const members = new Set(['node-1', 'node-2', 'node-3', 'node-4']);
  const errors: unknown[] = [];
  let failed = 0;
  const ask = async (request: MemberRequest) => {
    if (request.kind === 'remove') {
      if (failed++ < failures) return failure('NO_LEADER', 'no leader');
      members.delete(request.node);
    }
    const entries = [...members].map((node) => ({ node, healthy: node !== 'node-1' }));
    return { kind: 'members', members: entries } as unknown as MemberList;
  };
  await replaceMember({
    admin: { members: ask },
    node: nodeId('node-4'),
    lost,
    membership,
    namesDialedHere: async () => calledHere,
    log: {
      event: (level, message, fields) => {
        if (level !== 'info') errors.push(fields?.cause ?? message);
      },
    },
    wait: async () => undefined,
  });
  return { members: [...members], errors };
}

const ALL = ['node-1', 'node-2', 'node-3', 'node-4'];

test.each<[string, Case]>([
  ['by its name', { lost: 'node-1' }],
  ['by the calls for it', { lost: 'auto', calledHere: ['node-1'] }],
  ['after an election', { lost: 'node-1', failures: 3 }],
])('removes the lost member %s', async (_, given) => {
  expect(await replace(given)).toEqual({ members: ALL.slice(1), errors: [] });
});

test.each<[string, Case, readonly string[]]>([
  ['without the option', { calledHere: ['node-1'] }, []],
  ['if this node was not added', { lost: 'node-1', membership: 'refused' }, []],
  ['if no member was at this address', { lost: 'auto' }, []],
  [
    'with auto at a later start',
    { lost: 'auto', membership: 'member', calledHere: ['node-1'] },
    [],
  ],
  ['that was removed at an earlier start', { lost: 'node-0', membership: 'member' }, []],
  [
    'for a mistyped name',
    { lost: 'nod-1' },
    ['replace_member has no effect: nod-1 is not a member'],
  ],
  [
    'at a later start',
    { lost: 'node-1', membership: 'member' },
    ['this node joined at an earlier start'],
  ],
  ['that answers', { lost: 'node-2' }, ['it is still running and responding to the leader']],
  ['without a leader, and gives up', { lost: 'node-1', failures: Infinity }, ['no leader']],
])('removes no member %s', async (_, given, errors) => {
  expect(await replace(given)).toEqual({ members: ALL, errors });
});
