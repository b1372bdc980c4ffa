import { runCases } from './run-cases.test-support.ts';

const IMPORT = `import { needs } from ${JSON.stringify(new URL('../../libs/testing/src/requirements.ts', import.meta.url))};`;

test('an unmet requirement skips its test or block, and hides no other failure', async () => {
  const { statuses } = await runCases(`${IMPORT}
    const fail = () => { throw new Error('failed'); };
    test('alone', () => needs(false, 'a'));
    describe('all', () => {
      beforeAll(() => needs(false, 'b'));
      afterAll(fail);
      describe('nested', () => { beforeAll(fail); test('one', fail); });
    });
    describe('each', () => {
      let runs = 0;
      beforeEach(() => needs(runs++ > 0, 'c'));
      test('first', fail);
      test('second', () => {});
    });
    describe('cleanup', () => { afterEach(fail); test('met', () => needs(true, 'd')); });
    test('with another error', () => { Promise.reject(new Error('lost')); needs(false, 'e'); });
  `);
  expect(statuses).toEqual({
    'alone (needs a)': 'pending',
    'all nested one (needs b)': 'pending',
    'each first (needs c)': 'pending',
    'each second': 'passed',
    'cleanup met': 'passed',
    'cleanup met (afterEach)': 'failed',
    'with another error': 'failed',
  });
});

test.each([
  ['passes', '', true],
  ['fails in CI', '1', false],
])('a run with a skipped test names it, and %s', async (_result, KV_FAIL_ON_SKIP, hasPassed) => {
  const run = await runCases(`${IMPORT} test('one', () => needs(false, 'a'));`, {
    KV_FAIL_ON_SKIP,
  });
  expect(run).toMatchObject({
    hasPassed,
    output: expect.stringContaining('skipped: one (needs a)'),
  });
});

test('a KVSTORE_NATS_BIN that names no program fails the run, and skips nothing', async () => {
  expect(await runCases(`test('one', () => {});`, { KVSTORE_NATS_BIN: '/nonexistent' })).toEqual({
    hasPassed: false,
    output: expect.stringContaining('KVSTORE_NATS_BIN names /nonexistent'),
    statuses: {},
  });
});
