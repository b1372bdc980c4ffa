import { isFailure, Limits } from '@kvstore/contract';
import { linkedThreads } from '@kvstore/testing';
import { shareMeters } from '../../threads/shared-meters.ts';
import type { KnownUser } from '../rights/known-user.ts';
import { type Holding, type Resource, Shares } from './shares.ts';

const APPLICATION: KnownUser = {
  username: 'app',
  roles: [],
  namespaces: undefined,
  isGuest: false,
  claimValues: undefined,
  permissionTexts: [],
  hasCreateGrant: false,
  grants: [],
  warnings: [],
};
const GUEST: KnownUser = { ...APPLICATION, username: '(guest)', isGuest: true };
const ANN: KnownUser = { ...APPLICATION, username: 'jwt:ann', claimValues: { sub: ['ann'] } };
const ATTEMPTS = 300;

/** Takes from the threads in turn, as much as is allowed. */
function takeAll(threads: readonly Shares[], user: KnownUser, resource: Resource): Holding[] {
  return Array.from({ length: ATTEMPTS }, (_, n) =>
    threads[n % threads.length]!.hold(user, resource),
  ).filter((each) => each.kind === 'holding');
}

test.each<[Resource, number, number]>([
  ['open watches', 40, 10],
  ['uploads', 64, 16],
  ['reads of large values', 128, 32],
])('on all threads together, guests and a person get their shares of %s', (resource, ...counts) => {
  const threads = linkedThreads(2).map((thread) => new Shares(160, shareMeters(thread, 1)));
  const take = (user: KnownUser) => takeAll(threads, user, resource);
  const [ofGuests, ofAnn] = [take(GUEST), take(ANN)];
  expect([ofGuests.length, ofAnn.length]).toEqual(counts);
  expect(take({ ...ANN, username: 'jwt:bob' })).toHaveLength(ofAnn.length);
  expect(take(APPLICATION)).toHaveLength(ATTEMPTS);
  ofAnn[0]?.release();
  ofAnn[0]?.release();
  expect(take(ANN)).toHaveLength(1);
});

test('with memory for all watches, a person gets an eighth of them', () => {
  const hold = (count: number) => new Shares().hold(ANN, 'open watches', count).kind;
  const eighth = Limits.watchersMax / 8;
  expect([hold(eighth), hold(eighth + 1)]).toEqual(['holding', 'failure']);
});

test('a limit of watches raises the share, but never to all of them', () => {
  const countWith = (watches: number) =>
    takeAll([new Shares(80)], { ...ANN, watches }, 'open watches').length;
  expect([countWith(30), countWith(1_000)]).toEqual([30, 60]);
});

test('holdings of one object count once, until the last is released', () => {
  const shares = new Shares(16);
  const hold = (key: object) => shares.hold(ANN, 'watch memory', Limits.watcherBytes, key);
  const [plan, otherPlan] = [{}, {}];
  for (const holding of [hold(plan), hold(plan)]) {
    expect(hold(otherPlan)).toMatchObject({ code: 'RATE_LIMITED' });
    if (!isFailure(holding)) holding.release();
  }
  expect(hold(otherPlan).kind).toBe('holding');
});
