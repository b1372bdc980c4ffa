/** Tests the steps of the member commands against a scripted cluster. */
import { problem } from '@kvstore/contract';
import type { AdminClient, Member, Members } from './admin-client.ts';
import { RefusedRequestError } from './admin-client.ts';
import {
  addMember,
  membersTable,
  removeMember,
  replaceMember,
  setPriority,
  transferLeadership,
} from './member-commands.ts';

const voter = (node: string): Member => ({
  node,
  role: 'voter',
  change: null,
  priority: 0,
  match_index: 9,
  healthy: true,
  leads_in_seconds: null,
  held_back: null,
});

/** A fake cluster, in which each added member stays a learner for two polls. */
class Cluster {
  readonly done: string[] = [];
  members: readonly Member[] = ['node-1', 'node-2', 'node-3'].map(voter);
  refusals: RefusedRequestError[] = [];
  failRemoval: RefusedRequestError | undefined;
  #looks = 0;

  readonly admin = {
    members: (name: string, { node }: { readonly node: string }) => {
      if (name === 'MemberAdd') return this.#add(node);
      return name === 'MemberRemove' ? this.#remove(node) : this.#list();
    },
  } as unknown as AdminClient;

  readonly commands = {
    admin: this.admin,
    addNode: (name: string | undefined, replaces: string | undefined) =>
      this.#note(
        `spawn ${name ?? 'node-4'}${replaces === undefined ? '' : ` for ${replaces}`}`,
        name ?? 'node-4',
      ),
    notifyNodeAdded: (name: string) => this.#note(`${name} votes`, undefined),
    removeNode: (name: string) => this.#note(`end ${name}`, undefined),
    gateways: async () => [],
    untilReady: async () => undefined,
    printProgress: () => undefined,
  };

  async #note<T>(what: string, value: T): Promise<T> {
    this.done.push(what);
    return value;
  }

  async #list(): Promise<Members> {
    if (this.#looks > 0 && --this.#looks === 0) {
      this.members = this.members.map(({ node }) => voter(node));
    }
    return { term: 1, configuration_index: 0, leader: 'node-1', members: this.members };
  }

  async #add(node: string): Promise<Members> {
    const refusal = this.refusals.shift();
    if (refusal !== undefined) throw refusal;
    this.done.push(`add ${node}`);
    if (this.members.some((each) => each.node === node)) return this.#list();
    this.members = [...this.members, { ...voter(node), role: 'learner', change: 'joining' }];
    this.#looks = 2;
    return this.#list();
  }

  async #remove(node: string): Promise<Members> {
    const refusal = this.failRemoval ?? this.refusals.shift();
    this.failRemoval = undefined;
    if (refusal !== undefined) throw refusal;
    this.done.push(`remove ${node}`);
    this.members = this.members.filter((each) => each.node !== node);
    return this.#list();
  }
}

let cluster: Cluster;
beforeEach(() => {
  cluster = new Cluster();
});

test('a node is added once its process answers, and the command finishes when it is a voter', async () => {
  cluster.refusals = [
    new RefusedRequestError('UNAVAILABLE', 'nobody answers'),
    new RefusedRequestError('NO_LEADER', ''),
  ];
  await addMember(cluster.commands, undefined);
  expect(cluster.done).toEqual(['spawn node-4', 'add node-4', 'node-4 votes']);
  expect(cluster.members.at(-1)).toEqual(voter('node-4'));
});

test('a permanent refusal by the cluster fails the command', async () => {
  cluster.refusals = [new RefusedRequestError('INVALID_ARGUMENT', 'node-4 was removed')];
  await expect(addMember(cluster.commands, 'node-4')).rejects.toThrow('node-4 was removed');
});

test('a member is removed before its processes stop, and a non-member is only stopped', async () => {
  await removeMember(cluster.commands, 'node-2');
  await removeMember(cluster.commands, 'node-7');
  expect(cluster.done).toEqual(['remove node-2', 'end node-2', 'end node-7']);
});

test('the removal of a node with a gateway names the addresses that remain', async () => {
  const lines: string[] = [];
  const gateways = [1, 2, 3].map((n) => ({ node: `node-${n}`, http: `http://h:${n}` }));
  const progress = (line: string): void => void lines.push(line);
  await removeMember(
    { ...cluster.commands, gateways: async () => gateways, printProgress: progress },
    'node-1',
  );
  expect(lines.at(-1)).toBe(
    'http://h:1 no longer answers; give clients and KVSTORE_ENDPOINTS these addresses: http://h:2,http://h:3',
  );
});

test('a removal waits until the other storages have flushed, and fails on a permanent refusal', async () => {
  cluster.refusals = [1, 2].map(
    () => new RefusedRequestError('CONDITION_FAILED', '', 'storages-behind'),
  );
  await removeMember(cluster.commands, 'node-2');
  expect(cluster.done).toEqual(['remove node-2', 'end node-2']);
  cluster.refusals = [new RefusedRequestError('CONDITION_FAILED', 'no majority')];
  await expect(removeMember(cluster.commands, 'node-3')).rejects.toThrow('no majority');
});

test('a lost node is removed only after its replacement is a voter', async () => {
  await replaceMember(cluster.commands, 'node-3');
  const begin = ['spawn node-4 for node-3', 'add node-4'];
  expect(cluster.done).toEqual([...begin, 'remove node-3', 'end node-3']);
});

test.each(['CONDITION_FAILED', 'INVALID_ARGUMENT'])(
  'a replacement that was interrupted by %s resumes with the same node',
  async (code) => {
    const begin = ['spawn node-4 for node-3', 'add node-4'];
    cluster.failRemoval = new RefusedRequestError(code, 'not now');
    await expect(replaceMember(cluster.commands, 'node-3')).rejects.toThrow('not now');
    await replaceMember(cluster.commands, 'node-3');
    expect(cluster.done).toEqual([...begin, ...begin, 'remove node-3', 'end node-3']);
    expect(cluster.members.map(({ node }) => node)).toEqual(['node-1', 'node-2', 'node-4']);
  },
);

test('a replacement that was interrupted before it stopped the processes only stops them when resumed', async () => {
  await replaceMember(cluster.commands, 'node-3');
  cluster.done.length = 0;
  await replaceMember(cluster.commands, 'node-3');
  expect(cluster.done).toEqual(['spawn node-4 for node-3', 'add node-4', 'end node-3']);
});

test('members are printed as a table, sorted by number', () => {
  const members = [
    voter('node-10'),
    { ...voter('node-2'), role: 'learner', change: 'joining' } as const,
    { ...voter('node-3'), priority: 5, leads_in_seconds: 10 },
    { ...voter('node-4'), priority: 6, held_back: 'silent' } as const,
  ];
  const list = { term: 1, configuration_index: 0, leader: 'node-10', members };
  const details = { member: 'node-2', services: ['storage'], remedy: 'Start it.' } as const;
  const silent = problem('member-silent', 'storage does not answer', details);
  expect(membersTable(list, [silent])).toBe(
    [
      'NODE     ROLE               LEADS                PRIORITY  LOG  HEALTHY',
      'node-2   learner (joining)  -                    0         9    no: storage does not answer',
      'node-3   voter              in 10 s              5         9    yes',
      'node-4   voter              no: does not answer  6         9    yes',
      'node-10  voter              leader               0         9    yes',
      'warning [member-silent] node-2: storage does not answer. Start it.',
      '',
    ].join('\n'),
  );
});

test('setting a priority, or moving leadership against one, prints when the priority takes effect', async () => {
  const lines: string[] = [];
  const list = (...members: readonly Member[]): Members => ({
    term: 1,
    configuration_index: 0,
    leader: 'node-1',
    members: [voter('node-1'), ...members],
  });
  const commandsOf = (answer: Members) => ({
    ...cluster.commands,
    admin: { members: async () => answer } as unknown as AdminClient,
    printProgress: (line: string) => lines.push(line),
  });
  const due = list({ ...voter('node-2'), priority: 5, leads_in_seconds: 30 });
  await setPriority(commandsOf(due), 'node-2', 5);
  await transferLeadership(commandsOf(due), 'node-1');
  const held = list({ ...voter('node-2'), priority: 5, held_back: 'disk-full' });
  await setPriority(commandsOf(held), 'node-2', 5);
  await setPriority(commandsOf(list(voter('node-2'))), 'node-2', 0);
  const why = 'node-2 has priority 5, which is higher than that of node-1';
  expect(lines).toEqual([
    'the priority of node-2 is 5',
    `${why}: it becomes leader in 30 s, if it keeps up`,
    'node-1 leads',
    `${why}: it becomes leader in 30 s, if it keeps up`,
    'the priority of node-2 is 5',
    `${why}, but its disk is full`,
    'the priority of node-2 is 0',
    'node-1 remains the leader',
  ]);
});
