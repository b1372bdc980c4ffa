/** `npm run jest`: all quick suites. `npm test` and `npm run test:e2e` each run a part of them. */
import { availableParallelism } from 'node:os';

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
};
