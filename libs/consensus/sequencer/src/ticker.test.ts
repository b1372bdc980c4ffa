import { VirtualTime } from '@kvstore/testing';
import { REST_MS, Ticker } from './ticker.ts';

const tickMs = 100;
/** The fixed result of every random delay of a follower. */
const OWN_MS = 30;

let time: VirtualTime;
let ticks: number[];
let ticker: Ticker;
/** Whether this replica leads with nothing in flight, asked at every tick. */
let isCalm: boolean;

beforeEach(() => {
  time = new VirtualTime();
  ticks = [];
  isCalm = false;
  ticker = new Ticker({
    clock: time,
    timers: time,
    random: { below: () => OWN_MS },
    tickMs,
    onTick: () => {
      ticks.push(time.nowMs);
      ticker.decideRest(isCalm);
      ticker.beginRest();
    },
  });
  ticker.start();
});

describe('the ticks of a replica', () => {
  test('come at once and then every tick', () => {
    time.goTo(350);
    expect(ticks).toEqual([0, 100, 200, 300]);
    ticker.stop();
    time.goTo(1_000);
    expect(ticks).toHaveLength(4);
  });

  test('that were missed are not made up for', () => {
    time.nowMs = 950;
    time.goTo(1_100);
    expect(ticks).toEqual([0, 950, 1_050]);
  });

  test('of a leader slow down to the rest interval after six calm ticks, until it is woken', () => {
    isCalm = true;
    time.goTo(550);
    expect(ticker.restMs).toBe(0);
    time.goTo(2_900);
    expect(ticker.restMs).toBe(REST_MS);
    expect(ticks.slice(-4)).toEqual([500, 600, 1_600, 2_600]);
    ticker.wake();
    expect(ticker.restMs).toBe(0);
    time.goTo(3_050);
    expect(ticks.slice(-2)).toEqual([2_900, 3_000]);
  });

  test("of a follower wait for the leader's announced rest, plus a tick and a random delay", () => {
    time.goTo(150);
    for (let heard = 150; heard <= 2_150; heard += REST_MS) {
      time.goTo(heard);
      ticker.restWithLeader(REST_MS);
    }
    time.goTo(3_400);
    expect(ticks).toEqual([0, 100, 2_150 + REST_MS + tickMs + OWN_MS, 3_380]);
  });

  test('resume when a follower is woken, never closer together than a tick', () => {
    time.goTo(120);
    ticker.restWithLeader(REST_MS);
    time.goTo(130);
    ticker.wake();
    time.goTo(210);
    ticker.restWithLeader(REST_MS);
    time.goTo(800);
    ticker.wake();
    ticker.wake();
    time.goTo(950);
    expect(ticks).toEqual([0, 100, 200, 800 + OWN_MS, 930]);
  });

  test('after a stall, queued messages postpone the tick that is due', () => {
    time.nowMs = 5_000;
    time.inbox = () => {
      time.inbox = () => undefined;
      ticker.restWithLeader(REST_MS);
    };
    time.goTo(6_250);
    expect(ticks).toEqual([0, 6_130, 6_230]);
  });
});
