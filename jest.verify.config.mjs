/**
 * The long evidence, `npm run verify`: the suites that the quick run leaves out, and all cases of those that it
 * samples.
 */
import { availableParallelism } from 'node:os';
import quick from './jest.config.mjs';

process.env['EVIDENCE'] = 'long';

export default {
  ...quick,
  // Most of them run clusters of their own. Those of CI also wait for elections, which leaves room for more.
  maxWorkers: Math.ceil(availableParallelism() * (process.env['KV_CI'] === '1' ? 1.5 : 1)),
  testMatch: ['**/*.{verify,sampled}.test.ts'],
  testPathIgnorePatterns: ['/node_modules/'],
};
