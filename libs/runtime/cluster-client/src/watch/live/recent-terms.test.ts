import { Dice } from '@kvstore/testing';
import { RECENT_BYTES_MAX, RecentTerms, termBytes } from './recent-terms.ts';

test('recent terms are the newest ones of their key or unknown, and stay within their memory', () => {
  const dice = new Dice(1);
  const recent = new RecentTerms();
  const audiences = [new Map<string, string[]>(), new Map<string, string[]>()];
  const counts = { known: 0, forgotten: 0 };
  for (let step = 0; step < 300; step++) {
    const newest = dice.pick(audiences);
    const key = `k${dice.below(20)}`;
    const terms = ['t'.repeat(dice.below(RECENT_BYTES_MAX / 8))];
    const former = recent.replace(newest, key, terms);
    expect([undefined, newest.get(key)]).toContain(former);
    if (newest.has(key)) counts[former === undefined ? 'forgotten' : 'known'] += 1;
    newest.set(key, terms);
    const held = audiences.flatMap((each) =>
      [...each.keys()].flatMap((name) => recent.get(each, name) ?? []),
    );
    expect(termBytes(held)).toBeLessThanOrEqual(RECENT_BYTES_MAX);
    if (dice.oneIn(50)) recent.trim();
  }
  expect(Object.values(counts)).not.toContain(0);
});
