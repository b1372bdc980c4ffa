import { DutyCycle, WorkControl } from './duty-cycle.ts';

function stepUntil(duty: DutyCycle, rested: boolean): void {
  while (duty.pauseIfDue() !== rested);
}

/** Keeps the thread busy for longer than any slice. */
function work(): void {
  const until = performance.now() + 5;
  while (performance.now() < until);
}

test('pauses after every slice, and not while a thread waits for the work', () => {
  const hurry = new WorkControl();
  const duty = new DutyCycle(hurry.shared);
  work();
  expect(duty.pauseIfDue()).toBe(true);
  stepUntil(duty, true);
  hurry.unthrottle();
  work();
  expect(duty.pauseIfDue()).toBe(false);
  work();
  expect(duty.pauseIfDue()).toBe(false);
  hurry.resumeThrottling();
  work();
  expect(duty.pauseIfDue()).toBe(true);
});

test('work that was given up fails at its next step, even if it is hurried', () => {
  const hurry = new WorkControl();
  const duty = new DutyCycle(hurry.shared);
  hurry.cancel();
  hurry.unthrottle();
  hurry.resumeThrottling();
  work();
  expect(() => duty.pauseIfDue()).toThrow('cancelled');
});
