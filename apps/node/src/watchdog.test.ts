import { VirtualTime } from '@kvstore/testing';
import { MainThreadWatchdog } from './watchdog.ts';

/** Creates a watchdog, and records the times (in seconds) of its pings and of its hang reports. */
function watchdog(answers: (ping: number) => boolean) {
  const time = new VirtualTime();
  const pings: number[] = [];
  const hangs: number[] = [];
  const watched = new MainThreadWatchdog({
    timers: time,
    ping: () => {
      pings.push(time.nowMs / 1_000);
      if (answers(pings.length)) watched.recordPong();
    },
    onHang: () => hangs.push(time.nowMs / 1_000),
  });
  return { time, pings, hangs };
}

test('a main thread that answers occasionally is not reported as hung', () => {
  const { time, hangs } = watchdog((ping) => ping % 4 === 0);
  time.goTo(600_000);
  expect(hangs).toEqual([]);
});

test('a main thread that never answers is reported once, after four pings', () => {
  const { time, pings, hangs } = watchdog((ping) => ping < 3);
  time.goTo(600_000);
  expect(pings).toEqual([5, 10, 15, 20, 25, 30]);
  expect(hangs).toEqual([35]);
});
