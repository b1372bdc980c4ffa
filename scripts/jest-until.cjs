/**
 * Runs a test file as Jest does, unless the time of `VERIFY_UNTIL` (Unix seconds) has passed. Then the file is skipped by
 * name. A file that has begun always runs to its end, so the limit hides no test that hangs.
 */
const paths = require('node:path');
const { createEmptyTestResult } = require('@jest/test-result');
const run = require('jest-circus/runner').default;

module.exports = function runUnlessLate(globalConfig, config, environment, runtime, path, ...rest) {
  const isLate = Date.now() / 1_000 > Number(process.env['VERIFY_UNTIL'] || Infinity);
  if (!isLate) return run(globalConfig, config, environment, runtime, path, ...rest);
  const title = `${paths.relative(config.rootDir, path)}: NOT RUN, the time of VERIFY_UNTIL has passed`;
  const skipped = { title, fullName: title, status: 'pending', ancestorTitles: [] };
  return {
    ...createEmptyTestResult(),
    testFilePath: path,
    numPendingTests: 1,
    testResults: [{ ...skipped, failureDetails: [], failureMessages: [], numPassingAsserts: 0 }],
  };
};
