import { figuresSince } from './figures.ts';
import type { Call } from './model/history.ts';

function put(call: number, returned: number, code = 'OK'): Call {
  const intent = { name: 'Put', request: '', needs: [], answerCodes: [] };
  return { caller: 'test', person: 'ann', ...intent, call, return: returned, code, detail: '' };
}

function get(call: number, returned: number): Call {
  return { ...put(call, returned), name: 'Get' };
}

test('the gap is the longest time between acknowledged writes since the fault', () => {
  const history = [put(0, 10), put(5, 500), put(500, 520), put(0, 1_300), put(1_300, 1_400)];
  expect(figuresSince(510, history).writeGapMs).toBe(780);
});

test('a gap that begins before the fault counts whole, an earlier one does not', () => {
  const history = [put(0, 10), put(10, 900), put(900, 1_000)];
  expect(figuresSince(950, history).writeGapMs).toBe(100);
  expect(figuresSince(20, history).writeGapMs).toBe(890);
});

test('neither reads nor writes without an answer end a gap', () => {
  const history = [
    put(0, 10),
    get(10, 300),
    put(10, 400, 'COMMIT_UNKNOWN'),
    put(10, 450, 'NO_LEADER'),
    put(450, 1_010),
  ];
  expect(figuresSince(11, history)).toEqual({
    writeGapMs: 1_000,
    writeGapFrom: 10,
    writeStallMs: 560,
    readStallMs: 290,
    unknown: 1,
    failed: 1,
  });
});

test('without a write after the fault the gap is unbounded', () => {
  expect(figuresSince(20, [put(0, 10), put(30, 40, 'COMMIT_UNKNOWN')]).writeGapMs).toBe(Infinity);
});
