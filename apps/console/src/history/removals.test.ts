import { Removals } from './removals.ts';

const revisionOf = (revision: number, type: string, ...keys: string[]) => ({
  revision,
  changes: keys.map((key) => ({ type, key })),
  change_count: keys.length,
});

test('a key counts as deleted by its newest change, also across pages', () => {
  const removals = new Removals();
  const newer = [revisionOf(9, 'put', 'back'), revisionOf(8, 'expire', 'twice')];
  const older = [revisionOf(7, 'delete', 'back', 'twice', 'gone'), revisionOf(6, 'put', 'gone')];
  expect([...removals.find(newer), ...removals.find(older)]).toMatchObject([
    { key: 'twice', isExpiry: true, revision: { revision: 8 } },
    { key: 'gone', isExpiry: false, revision: { revision: 7 } },
  ]);
  expect(removals.unnamedCount).toBe(0);
});

test('changes that a revision does not name are counted', () => {
  const removals = new Removals();
  removals.find([{ ...revisionOf(2, 'expire', 'a'), change_count: 5_000 }]);
  expect(removals.unnamedCount).toBe(4_999);
});
