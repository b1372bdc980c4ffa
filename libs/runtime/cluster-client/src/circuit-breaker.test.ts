import { CircuitBreaker } from './circuit-breaker.ts';

function breaker() {
  const time = { ms: 1_000 };
  const clock = { monotonicMs: () => time.ms, wallMs: () => 0 };
  return { time, breaker: new CircuitBreaker(clock) };
}

describe('a circuit breaker', () => {
  test('opens after three failures in a row, not after three in all', () => {
    const { breaker: each } = breaker();
    each.recordFailure();
    each.recordFailure();
    each.recordSuccess();
    each.recordFailure();
    each.recordFailure();
    expect(each.allowsRequests).toBe(true);
    each.recordFailure();
    expect(each.allowsRequests).toBe(false);
    expect(each.trips).toBe(1);
  });

  test('lets one attempt through after a while, and stays open twice as long when that fails', () => {
    const { breaker: each, time } = breaker();
    for (let i = 0; i < 3; i++) each.recordFailure();
    time.ms += 249;
    expect(each.allowsRequests).toBe(false);
    time.ms += 1;
    expect(each.allowsRequests).toBe(true);
    each.recordFailure();
    time.ms += 499;
    expect(each.allowsRequests).toBe(false);
    time.ms += 1;
    expect(each.allowsRequests).toBe(true);
    each.recordSuccess();
    each.recordFailure();
    expect(each.allowsRequests).toBe(true);
  });

  test('never stays open longer than four seconds', () => {
    const { breaker: each, time } = breaker();
    for (let i = 0; i < 20; i++) {
      each.recordFailure();
      time.ms += 4_000;
      expect(each.allowsRequests).toBe(true);
    }
  });

  test('failures while it is open do not prolong it', () => {
    const { breaker: each, time } = breaker();
    for (let i = 0; i < 30; i++) each.recordFailure();
    time.ms += 250;
    expect(each.allowsRequests).toBe(true);
  });
});
