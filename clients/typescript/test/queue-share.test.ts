import type { StoredJob } from '../src/coordination/queue/layout.ts';
import { Share } from '../src/coordination/queue/share.ts';

const JOBS = Array.from({ length: 1_600 }, (_, n): StoredJob => {
  const id = `order-${n}`;
  return { id, key: `waiting/${id}`, revision: 1, record: { data: n, attempts: 0 }, bytes: 1 };
});

const sharesOf = (workers: number) =>
  Array.from({ length: workers }, (_, rank) => new Share(() => ({ rank, workers })));

function claimsAt(atMs: number, share: Share, due: readonly StoredJob[]): StoredJob[] {
  share.look(due, atMs);
  return share.choose(due);
}

test('the only worker takes all jobs at once', () => {
  expect(claimsAt(0, sharesOf(1)[0]!, JOBS)).toEqual(JOBS);
});

test('at first each job is claimed by one worker, and all get a similar number', () => {
  const claims = sharesOf(16).map((share) => claimsAt(0, share, JOBS));
  expect(claims.flat()).toHaveLength(JOBS.length);
  expect(new Set(claims.flat()).size).toBe(JOBS.length);
  expect(Math.min(...claims.map(({ length }) => length))).toBeGreaterThan(50);
});

test('idle workers take the job of a busy one in turn, and finally all of them', () => {
  const shares = sharesOf(16);
  const due = JOBS.slice(0, 1);
  const claimants = [0, 1, 10, 20, 30, 40].map(
    (atMs) => shares.filter((share) => claimsAt(atMs, share, due).length > 0).length,
  );
  expect(claimants).toEqual([1, 1, 2, 3, 4, 16]);
  expect(shares.map(({ waitMs }) => waitMs)).toEqual(shares.map(() => Infinity));
});

test('a worker with jobs of its own takes those of others only after a longer wait', () => {
  const share = sharesOf(2)[0]!;
  const own = share.own(JOBS);
  expect([0, 499, 500].map((atMs) => claimsAt(atMs, share, JOBS))).toEqual([own, own, JOBS]);
});

test('one late look does not make a worker take the jobs of all others', () => {
  const shares = sharesOf(16);
  const share = shares[5]!;
  share.look(JOBS, 0);
  expect(new Set(claimsAt(60_000, share, JOBS))).toEqual(
    new Set([...shares[4]!.own(JOBS), ...share.own(JOBS)]),
  );
});

test('on a slow store, an idle worker leaves the owner of a job the time of two commits', () => {
  const shares = sharesOf(2);
  const due = shares[0]!.own(JOBS);
  shares[1]!.recordCommit(100);
  expect([0, 199, 200].map((atMs) => claimsAt(atMs, shares[1]!, due))).toEqual([[], [], due]);
});
