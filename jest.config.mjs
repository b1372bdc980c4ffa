/** `KV_SUITES` selects the suites. Without it, `npm run jest` finds all quick suites. */
import { availableParallelism } from 'node:os';
import { endToEndSuites, unitSuites } from './scripts/suites/suites.ts';

const only = (files) => ({ testMatch: files.map((file) => `<rootDir>/${file}`) });

function selection(name) {
  switch (name) {
    case undefined:
      return {};
    // `npm test`: units, models, and one pass through a real node and a real cluster.
    case 'unit':
      return only(unitSuites());
    // `npm run test:e2e`: every feature once, with real processes, servers and disks.
    case 'e2e':
      return only(endToEndSuites());
    // `npm run verify`: the suites that the quick run leaves out, and all cases of those that it samples.
    case 'long':
      process.env['EVIDENCE'] = 'long';
      return {
        // Most of them run clusters of their own. Those of CI also wait for elections, which leaves room for more.
        maxWorkers: Math.ceil(availableParallelism() * (process.env['KV_CI'] === '1' ? 1.5 : 1)),
        testMatch: ['**/*.{verify,sampled}.test.ts'],
        testPathIgnorePatterns: ['/node_modules/'],
      };
    default:
      throw new Error(`KV_SUITES is "${name}". Set it to unit, e2e or long, or unset it.`);
  }
}

export default {
  runner: '<rootDir>/scripts/jest/runner.mjs',
  roots: ['libs', 'apps', 'clients', 'test', 'scripts', 'bench'].map((name) => `<rootDir>/${name}`),
  // Many tests wait for processes and time limits: more workers than cores keep these busy.
  maxWorkers: availableParallelism() * 2,
  testMatch: ['**/*.test.ts'],
  testPathIgnorePatterns: ['/node_modules/', '[.]verify[.]test[.]ts$'],
  modulePathIgnorePatterns: ['<rootDir>/(libs|libs/[^/]+|apps|clients)/[^/]+/dist/'],
  globalSetup: '<rootDir>/scripts/jest/global-setup.mjs',
  setupFilesAfterEnv: ['<rootDir>/scripts/jest/setup.mjs'],
  reporters: ['default', '<rootDir>/scripts/jest/summary.mjs'],
  transform: {},
  ...selection(process.env['KV_SUITES']),
};
