import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterDirectory } from './cluster-directory.ts';
import { writeClusterFile } from './cluster-file.ts';
import {
  pendingNodeFor,
  foundingMemberList,
  nodeNumber,
  readMemberList,
  withAdditionCompleted,
  withPendingNode,
  withMember,
  withoutMember,
  writeMemberList,
} from './member-list.ts';

let directory: ClusterDirectory;

beforeEach(() => {
  directory = new ClusterDirectory(mkdtempSync(join(tmpdir(), 'kvstore-members-')));
});
afterEach(() => rmSync(directory.dataDir, { recursive: true }));

test('a node number is never reused, even after its member has left', () => {
  const list = withoutMember(withMember(foundingMemberList(3), 4), 4);
  expect(list).toEqual({ founders: [1, 2, 3], numbers: [1, 2, 3], highest: 4, begun: [] });
  writeMemberList(directory, list);
  expect(readMemberList(directory)).toEqual(list);
});

test('a new directory has no member list, and one from an earlier version derives it from its processes', () => {
  expect(readMemberList(directory)).toBeUndefined();
  const entry = { pid: null, state: 'exited', exit: null, metrics: null, log: '' } as const;
  writeClusterFile(directory.dataDir, {
    supervisor_pid: 1,
    processes: [
      { ...entry, name: 'consensus-1', app: 'consensus', node: 'node-1' },
      { ...entry, name: 'consensus-2', app: 'consensus', node: 'node-2' },
      { ...entry, name: 'storage-2', app: 'storage', node: 'node-2' },
    ],
    gateways: [],
    nats: [],
  });
  expect(readMemberList(directory)).toEqual({
    founders: [1, 2],
    numbers: [1, 2],
    highest: 2,
    begun: [],
  });
});

test('the founders never change, and default to the members in a list from an earlier version', () => {
  expect(withoutMember(withMember(foundingMemberList(3), 4), 1).founders).toEqual([1, 2, 3]);
  const { founders: _, begun: __, ...earlier } = foundingMemberList(3);
  directory.write(join(directory.path, 'members.json'), JSON.stringify(earlier));
  expect(readMemberList(directory)).toEqual(foundingMemberList(3));
});

test('a list that cannot be read is an error, never a new cluster', () => {
  const path = join(directory.path, 'members.json');
  directory.write(path, '{"numbers":[1');
  expect(() => readMemberList(directory)).toThrow(`${path} cannot be read`);
});

test('a pending addition or replacement is remembered until it completes', () => {
  const begun = withPendingNode(withPendingNode(foundingMemberList(3), undefined), 2);
  expect(begun.numbers).toEqual([1, 2, 3, 4, 5]);
  expect([undefined, 2, 3].map((replaces) => pendingNodeFor(begun, replaces))).toEqual([
    4,
    5,
    undefined,
  ]);
  writeMemberList(directory, begun);
  expect(readMemberList(directory)).toEqual(begun);
  const added = withAdditionCompleted(withAdditionCompleted(begun, 4), 5);
  expect([undefined, 2].map((replaces) => pendingNodeFor(added, replaces))).toEqual([undefined, 5]);
  for (const gone of [2, 5]) expect(withoutMember(added, gone).begun).toEqual([]);
});

test.each(['node-0', 'node-01', 'node-', 'node-x', 'node-1234567890', 'a-1', ''])(
  '"%s" is not a node name',
  (name) => {
    expect(nodeNumber(name)).toBeUndefined();
  },
);
