/**
 * The seed of the tests that explore new cases at night. It is 1 by default, so every other run has
 * the same cases. The nightly run sets `RUN_SEED`. `SEED` takes precedence, and also narrows tests
 * with a fixed list of seeds to that one.
 */
export function runSeed(): number {
  const given = process.env['SEED'] || process.env['RUN_SEED'] || '1';
  if (!/^\d{1,10}$/.test(given))
    throw new Error(`SEED and RUN_SEED take an integer, not "${given}"`);
  return Number(given);
}
