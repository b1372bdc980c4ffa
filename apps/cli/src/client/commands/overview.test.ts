import { memberRows, statusRow } from './overview.ts';

test('the status names what is wrong with each member, in the order of their names', () => {
  const storage = { healthy: true, bytes: 1_536 };
  const members = [
    { node: 'node-10', raft_state: 'follower', healthy: true, storage: null },
    { node: 'node-2', raft_state: null, healthy: false, storage: null },
    { node: 'node-1', raft_state: 'follower', healthy: true, storage },
  ];
  const reply = { groups: [{ leader: null, members }] } as unknown as Parameters<
    typeof statusRow
  >[0];
  expect(statusRow(reply)).toMatchObject({
    leader: 'none, so nothing is written',
    healthy: '1 of 3 members',
    members: [
      { node: 'node-1', health: 'ok', data: '1.5 KB' },
      { node: 'node-2', health: 'does not answer' },
      { node: 'node-10', health: 'storage does not answer' },
    ],
  });
});

test.each([
  [{ running: true, node: 'node-1', standby: ['node-2'] }, /^made by node-1; on standby: node-2$/],
  [{ running: false, standby: ['node-2'] }, /^none until a node takes over .*standby: node-2$/],
  [{ running: false }, /^none: no backup service runs$/],
])('the status says who makes backups: %j', (backups, line) => {
  const reply = { groups: [{ members: [] }], backups };
  expect(statusRow(reply)).toMatchObject({ backups: expect.stringMatching(line) });
});

test('a member whose storage is down is not listed as healthy', () => {
  const up = { node: 'node-1', healthy: true };
  const down = { node: 'node-2', healthy: true };
  const members = [
    { ...up, raft_state: 'leader', storage: { healthy: true } },
    { ...down, raft_state: 'follower' },
  ];
  expect(memberRows([up, down], { groups: [{ members }] })).toEqual([
    up,
    { node: 'node-2', healthy: false, fault: 'storage does not answer' },
  ]);
});
