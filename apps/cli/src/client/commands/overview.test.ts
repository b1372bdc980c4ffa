import { statusRow } from './overview.ts';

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
