import { VirtualTime } from '@kvstore/testing';
import { Alarm } from './alarm.ts';

let time: VirtualTime;
let due: number[];
let alarm: Alarm;
beforeEach(() => {
  time = new VirtualTime();
  due = [];
  alarm = new Alarm(time, time, () => due.push(time.nowMs));
});

describe('an alarm', () => {
  test('is due once, at the newest time that it was set to', () => {
    alarm.set(100);
    alarm.set(70);
    time.goTo(200);
    expect(due).toEqual([70]);
  });

  test('that is postponed repeatedly needs only one timer per original delay', () => {
    for (let ms = 0; ms <= 1_000; ms += 10) {
      time.goTo(ms);
      alarm.set(ms + 100);
    }
    time.goTo(5_000);
    expect(due).toEqual([1_100]);
    expect(time.fired).toBeLessThan(20);
  });

  test('can be set again when it is due, and cancelled', () => {
    alarm.set(10);
    time.goTo(10);
    alarm.set(20);
    alarm.cancel();
    time.goTo(30);
    alarm.set(40);
    time.goTo(50);
    expect(due).toEqual([10, 40]);
  });
});
