/**
 * Names the skipped tests and the failed files. The last line is `N passed, N failed`; a file that fails to load counts
 * as failed.
 * With `KV_FAIL_ON_SKIP=1`, as in CI, a test that is skipped for a missing peer or privilege fails the run.
 */
import { relative } from 'node:path';

/** What the kernel of a CI machine may lack, and no script can install. GitHub's runners have cgroups. */
const OF_THE_KERNEL = process.env['GITHUB_ACTIONS'] ? /\bIPv6\b/ : /\b(cgroup|IPv6)\b/;

export default class Summary {
  #isFiltered;
  #error;

  constructor({ testNamePattern }) {
    this.#isFiltered = Boolean(testNamePattern);
  }

  onRunComplete(_contexts, results) {
    // Under `-t`, Jest reports every other test as skipped.
    const skipped = this.#isFiltered ? [] : skippedTests(results);
    const lines = skipped.map((name) => `skipped: ${name}`);
    if (
      process.env['KV_FAIL_ON_SKIP'] === '1' &&
      !skipped.every((name) => OF_THE_KERNEL.test(name))
    ) {
      this.#error = new Error('KV_FAIL_ON_SKIP is set: install what the skipped tests need');
      lines.push(this.#error.message);
    }
    lines.push(...failedFiles(results).map((file) => `failed: ${file}`));
    const failed = results.numFailedTests + results.numRuntimeErrorTestSuites;
    const rest = results.numPendingTests > 0 ? `, ${results.numPendingTests} skipped` : '';
    lines.push(`${results.numPassedTests} passed, ${failed} failed${rest}`);
    process.once('exit', () => process.stdout.write(`${lines.join('\n')}\n`));
  }

  getLastError() {
    return this.#error;
  }
}

function failedFiles({ testResults }) {
  return testResults
    .filter((file) => file.numFailingTests > 0 || file.testExecError)
    .map((file) => relative('.', file.testFilePath));
}

function skippedTests({ testResults }) {
  return testResults.flatMap((file) =>
    file.testResults.filter(({ status }) => status === 'pending').map(({ fullName }) => fullName),
  );
}
