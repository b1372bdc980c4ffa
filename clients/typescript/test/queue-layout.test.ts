import { Layout } from '../src/coordination/queue/layout.ts';
import { Entry } from '../src/model/entry.ts';

/** Workers of 0.5.0 compare `error` with these. */
const WORKER_DIED = 'its worker died, or lost contact with the store';
const NOT_A_JOB = 'the value of its key is not a job';

afterEach(() => jest.useRealTimers());

test('jobs of one millisecond keep their order if the process is paused between them', () => {
  jest.useFakeTimers({ now: 1_000 });
  const layout = new Layout('q/');
  const keys = ['c', 'b'].map((id) => layout.newWaitingKey(id, 1_000));
  jest.setSystemTime(2_000);
  keys.push(layout.newWaitingKey('a', 1_000));
  expect(keys.toSorted()).toEqual(keys);
});

test('a job that returns under a full quota waits for its time, and leaves room for its next claim', () => {
  const layout = new Layout('q/');
  const record = { data: 1, attempts: 9 };
  const job = { id: 'a', key: `q/running/${'f'.repeat(16)}/a`, revision: 1, record, bytes: 0 };
  const { key, value = '' } = layout.failure(job, { cause: 'worker-died' }, 2_000)
    .compactWrites![0]!;
  const returned = layout.waitingJobOf(new Entry({ key, value }));
  expect(key).toHaveLength(job.key.length);
  expect(returned.stored?.record).toEqual({ data: 1, attempts: 8 });
  expect([1_999, 2_000].map((nowMs) => layout.isDue(returned, nowMs))).toEqual([false, true]);
});

test.each([
  ['worker-died', WORKER_DIED],
  ['not-a-job', NOT_A_JOB],
] as const)('a record with the cause %s keeps what workers of 0.5.0 read', (cause, error) => {
  const job = { id: 'a', key: '', revision: 1, record: { data: [1], attempts: 2 }, bytes: 0 };
  const { value = '' } = new Layout('q/').failure(job, { cause }, undefined).writes[0]!;
  expect(JSON.parse(value)).toEqual({
    data: [1],
    attempts: 2,
    error,
    failure: { cause, attempt: 2 },
  });
});

test.each([
  ['no error', undefined, undefined, undefined],
  ['a named cause', WORKER_DIED, { cause: 'handler-failed', attempt: 2 }, 'handler-failed'],
  ['only the text of 0.5.0', WORKER_DIED, undefined, 'worker-died'],
  [
    'a later death under 0.5.0',
    WORKER_DIED,
    { cause: 'handler-failed', attempt: 1 },
    'worker-died',
  ],
  ['a later error under 0.5.0', 'no', { cause: 'worker-died', attempt: 1 }, 'handler-failed'],
])('the cause of a waiting job with %s', (_what, error, failure, cause) => {
  const layout = new Layout('q/');
  const value = JSON.stringify({ data: 1, attempts: 2, error, failure });
  const entry = new Entry({ namespace: 'default', key: layout.newWaitingKey('a'), value });
  expect(layout.jobOf(entry, layout.waiting).cause).toBe(cause);
});

test('the key of a waiting job says whether it is delayed, unless 0.5.0 has written it', () => {
  const layout = new Layout('q/');
  const keys = [
    layout.newWaitingKey('a', 2_000),
    layout.newWaitingKey('a', 2_000, true),
    'q/waiting/0000000000002000-000000000007/a',
  ];
  for (const key of keys) expect(key).toMatch(/^q\/waiting\/\d{16}-\d{12}\/a$/);
  const jobs = keys.map((key) => layout.listedJobOf(key, 1));
  expect(jobs.map((job) => layout.isDue(job, 1_000))).toEqual([true, false, false]);
  expect(jobs.map((job) => layout.needsRecord(job, 1_000))).toEqual([false, false, true]);
});
