import type { Timers } from '@kvstore/std';
import { Gathering } from './gathering.ts';

const notUsed = (): never => {
  throw new Error('not used');
};

describe('request batching', () => {
  let atEndOfTurn: (() => void)[];
  let queued: number;
  let sent: number[];
  let gathering: Gathering;

  beforeEach(() => {
    atEndOfTurn = [];
    queued = 0;
    sent = [];
    const endOfTurn = (callback: () => void): void => void atEndOfTurn.push(callback);
    const timers: Timers = { after: notUsed, every: notUsed, endOfTurn };
    gathering = new Gathering(
      timers,
      () => queued,
      () => {
        sent.push(queued);
        queued = 0;
      },
    );
  });

  /** Simulates one event loop turn in which `requests` requests arrive. */
  const turn = (requests: number): void => {
    for (let i = 0; i < requests; i++) {
      queued += 1;
      gathering.begin();
    }
    for (const callback of atEndOfTurn.splice(0)) callback();
  };

  test('a single request waits for the end of its turn', () => {
    turn(1);
    expect(sent).toEqual([1]);
    turn(0);
    expect(sent).toEqual([1]);
  });

  test('several requests wait for a turn that brings no more', () => {
    turn(3);
    turn(2);
    expect(sent).toEqual([]);
    turn(0);
    expect(sent).toEqual([5]);
  });

  test('requests never wait for more than four turns', () => {
    for (let i = 0; i < 8; i++) turn(2);
    expect(sent).toEqual([8, 8]);
  });
});
