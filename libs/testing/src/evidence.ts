/**
 * Decides how many cases a test with very many of them runs: a sample in the quick runs, all in
 * `npm run verify`. Files that use this are named `*.sampled.test.ts`.
 */
const isLong = process.env['EVIDENCE'] === 'long';
/**
 * Whether this is the per-commit CI run, which leaves some variants of a suite to the run of the
 * suite's group.
 */
export const IS_CI = process.env['KV_CI'] === '1';

/**
 * Returns `sample` in a quick run, and `all` in the long run. `inCi` replaces `all` in the
 * per-commit CI run.
 */
export function amount(sample: number, all: number, inCi = all): number {
  if (!isLong) return sample;
  return IS_CI ? inCi : all;
}

/** In the long run all cases, otherwise about `sample` of them, evenly spread. */
export function some<T>(cases: readonly T[], sample: number): readonly T[] {
  return isLong ? cases : evenlySpread(cases, sample);
}

/** For a long suite whose cases would not fit into a share: about `count` of them in CI, and otherwise all. */
export function someInCi<T>(cases: readonly T[], count: number): readonly T[] {
  return IS_CI ? evenlySpread(cases, count) : cases;
}

function evenlySpread<T>(cases: readonly T[], count: number): readonly T[] {
  const step = Math.max(1, cases.length / count);
  return Array.from(
    { length: Math.ceil(cases.length / step) },
    (_, i) => cases[Math.floor(i * step)] as T,
  );
}

const leaveOut = (): void => undefined;

/** A test that only the long run has. It is not reported as skipped: that is for tests that lack a peer. */
export function longTest(): Pick<jest.It, 'each'> & ((...test: Parameters<jest.It>) => void) {
  return isLong ? test : Object.assign(() => undefined, { each: () => leaveOut });
}
