/**
 * Skips a test while it runs, which Jest cannot do. A fixture throws an unmet requirement (`needs` of `@kvstore/testing`),
 * the worker ends the test with a marker, and the runner reports that result as skipped.
 *
 * Invariant: a test is skipped only if the requirement is its only error.
 */
const MARKER = 'UNMET_REQUIREMENT';
const MARKED = new RegExp(`^[^\\n]*\\n\\s*${MARKER}: ([^\\n]+)\\n$`);

/** Reasons by `describe` block, from `beforeAll` hooks. */
const blockReasons = new WeakMap();
/** The reason for the next test, from a `beforeEach` hook. */
let nextReason;
let wasLastSkipped = false;

/**
 * Runs a test or a hook of `block`, unless it is skipped. Resolves with the errors to report.
 *
 * @param {'test' | 'beforeAll' | 'beforeEach' | 'afterEach' | 'afterAll'} kind
 * @param {() => Promise<unknown[]>} run Resolves with its errors.
 */
export async function runOrSkip(kind, block, run) {
  if (kind === 'afterEach' || kind === 'afterAll') {
    const errors = await run();
    // A cleanup may fail on what a skipped setup has not created.
    const isSkipped = kind === 'afterEach' ? wasLastSkipped : reasonOf(block) !== undefined;
    return isSkipped ? [] : errors;
  }

  const known = reasonOf(block) ?? nextReason;
  const errors = known === undefined ? await run() : [];
  const reason = known ?? unmetRequirement(errors);
  if (kind === 'test') {
    nextReason = undefined;
    wasLastSkipped = reason !== undefined;
    return wasLastSkipped ? [`${MARKER}: ${reason}`] : errors;
  }
  if (reason === undefined) return errors;
  if (kind === 'beforeAll') blockReasons.set(block, reason);
  else nextReason = reason;
  return [];
}

function reasonOf(block) {
  return block === undefined ? undefined : (blockReasons.get(block) ?? reasonOf(block.parent));
}

function unmetRequirement(errors) {
  return errors.every((error) => error?.code === MARKER) ? errors[0]?.message : undefined;
}

/** The result of a test file, with its marked tests counted as skipped. */
export function withSkips(file) {
  const testResults = file.testResults.map((test) => {
    const reason = MARKED.exec(test.failureMessages[0] ?? '')?.[1];
    if (reason === undefined) return test;
    const fullName = `${test.fullName} (${reason})`;
    return { ...test, fullName, status: 'pending', failureMessages: [] };
  });
  const count = (status) => testResults.filter((test) => test.status === status).length;
  return {
    ...file,
    testResults,
    numFailingTests: count('failed'),
    numPendingTests: count('pending'),
    failureMessage: testResults.flatMap((test) => test.failureMessages).join('\n'),
  };
}
