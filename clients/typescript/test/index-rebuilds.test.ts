import { outlastingRebuilds } from '../src/live/view/index-rebuilds.ts';
import { errorFromProblem } from '../src/model/errors.ts';

const BUILDING = { code: 'CONDITION_FAILED', state: 'building' };
const FAILED = { code: 'CONDITION_FAILED', state: 'failed' };
const MISSING = { code: 'KEY_NOT_FOUND' };

test.each([
  ['it has never seen the index', [MISSING]],
  ['the build fails', [BUILDING, FAILED]],
  ['the index stays missing', [BUILDING, MISSING, MISSING]],
])('a view stops waiting for its index if %s', async (_, problems) => {
  const errors = problems.map(errorFromProblem);
  const last = errors.at(-1);
  const source = outlastingRebuilds(() => Promise.reject(errors.shift()!), 1);
  await expect(source(jest.fn(), new AbortController().signal, jest.fn())).rejects.toBe(last);
});
