import { type Failure, failure } from '@kvstore/contract';
import { logTimeMs, revision } from '@kvstore/std';
import { realTimers } from '@kvstore/testing';
import { LINEARIZABLE } from './kv-cluster.ts';
import { TimeQueries } from './time-queries.ts';

const START = Date.UTC(2027, 0);

/** A store whose last entry has the time `START`. Its leader's clock shows 5 s later. */
class Scene {
  /** The times of the revisions from 1 on. */
  readonly times = [START];
  logTime = START;
  keepAlives = 0;
  /** The timestamps of writes that are committed before the next keep-alive. */
  inFlight: number[] = [];
  refusal: Failure | undefined;
  readonly #startMs = Date.now();
  readonly #queries = new TimeQueries({
    ask: async ({ time }) => ({
      kind: 'answered',
      revision: revision(this.times.length),
      result: {
        revision: revision(this.times.findLastIndex((each) => each <= time) + 1),
        logTime: logTimeMs(this.logTime),
        oldest: revision(0),
        oldestTime: logTimeMs(START),
      },
    }),
    keepAlive: async () => {
      this.keepAlives++;
      if (this.refusal !== undefined) return this.refusal;
      this.times.push(...this.inFlight.splice(0));
      this.logTime = this.nowMs;
      return { kind: 'kept-alive' };
    },
    logTimeMs: () => this.nowMs,
    clock: { monotonicMs: () => Date.now(), wallMs: () => Date.now() },
    timers: realTimers,
  });

  get nowMs(): number {
    return START + 5_000 + Date.now() - this.#startMs;
  }

  /** Resolves with the revision, or the failure. */
  async revisionAt(time: number, timeoutMs = 3_000): Promise<number | undefined | Failure> {
    const query = { kind: 'time', time: logTimeMs(time) } as const;
    const answer = await this.#queries.answer(query, LINEARIZABLE, timeoutMs);
    return answer.kind === 'answered' ? answer.result.revision : answer;
  }
}

async function settled<Value>(promise: Promise<Value>): Promise<Value> {
  await jest.advanceTimersByTimeAsync(5_000);
  return promise;
}

let scene: Scene;

beforeEach(() => {
  jest.useFakeTimers();
  scene = new Scene();
});
afterEach(() => void jest.useRealTimers());

test('a time before the last entry is answered without a write', async () => {
  scene.logTime = START + 1;
  expect([await scene.revisionAt(START), scene.keepAlives]).toEqual([1, 0]);
});

test.each([0, 3_000])(
  'a time %d ms after the last entry includes the writes that were on their way',
  async (afterMs) => {
    scene.inFlight = [START + afterMs, START + afterMs + 1];
    expect(await settled(scene.revisionAt(START + afterMs))).toBe(2);
  },
);

test('concurrent queries share one keep-alive', async () => {
  await settled(Promise.all([1, 2, 3].map((ms) => scene.revisionAt(START + ms))));
  expect(scene.keepAlives).toBe(1);
});

test('a time up to a second ahead is awaited, and a later one is refused', async () => {
  expect(await scene.revisionAt(scene.nowMs + 1_001)).toMatchObject({
    code: 'INVALID_ARGUMENT',
    detail: expect.stringContaining('is in the future'),
  });
  scene.inFlight = [scene.nowMs + 900];
  expect([await settled(scene.revisionAt(scene.nowMs + 1_000)), scene.keepAlives]).toEqual([2, 1]);
});

test('if no entry can be committed, the query fails and is safe to retry', async () => {
  scene.refusal = failure('COMMIT_UNKNOWN', '');
  expect(await settled(scene.revisionAt(START + 1, 1_000))).toMatchObject({ code: 'UNAVAILABLE' });
  expect(scene.keepAlives).toBeLessThanOrEqual(11);
});
