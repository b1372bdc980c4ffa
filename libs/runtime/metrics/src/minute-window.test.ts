import { MinuteWindow } from './minute-window.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

test('growth counts at once, and for a minute', () => {
  let reads = 40;
  const window = new MinuteWindow(() => ({ reads }));
  reads += 2;
  expect(window.growth().of).toEqual({ reads: 2 });
  jest.advanceTimersByTime(59_000);
  expect(window.growth().of).toEqual({ reads: 2 });
  jest.advanceTimersByTime(1_000);
  expect(window.growth().of).toEqual({ reads: 0 });
});

test('a counter reset does not count as a decrease', () => {
  let hits = 40;
  const window = new MinuteWindow(() => ({ hits }));
  hits = 3;
  expect(window.growth().of).toEqual({ hits: 0 });
});
