import { standingOf } from './standing.ts';

test.each([
  ['all agree', 'a', ['a', 'a'], 3, 'majority'],
  ['one is silent, the others agree', 'a', ['a'], 3, 'majority'],
  ['this one differs from a majority', 'b', ['a', 'a'], 3, 'minority'],
  ['another one differs', 'a', ['a', 'b'], 3, 'majority'],
  ['two differ, and the third is silent', 'a', ['b'], 3, 'undecided'],
  ['no other answers', 'a', [], 3, 'undecided'],
  ['all differ', 'a', ['b', 'c'], 3, 'no-majority'],
  ['two members differ', 'a', ['b'], 2, 'no-majority'],
  ['two against two', 'a', ['a', 'b', 'b'], 4, 'no-majority'],
  ['two against two, and the fifth is silent', 'a', ['a', 'b', 'b'], 5, 'undecided'],
  ['three of five agree on other data, one is silent', 'a', ['b', 'b', 'b'], 5, 'minority'],
  ['so many differ that the silent one cannot decide', 'a', ['b', 'c', 'd'], 5, 'no-majority'],
])('%s', (_, own, others, members, standing) => {
  expect(standingOf(own, others, members)).toBe(standing);
});
