/** Tests the scheduling of queries against a slow state machine. */
import type { FrameCodec } from '@kvstore/contract';
import { decodeQueryReply, encodeQueryRequest, FrameKind, ReadStatus } from '@kvstore/contract';
import { type ByteWriter, logIndex, revision, term } from '@kvstore/std';
import type { StateMachine } from '@kvstore/state-machine';
import { framesOf, range, VirtualTime } from '@kvstore/testing';
import { QueryServer } from './query-server.ts';
import { Waiters } from './waiters.ts';

const codec = (role: 'gateway' | 'storage'): FrameCodec => framesOf(role, 'node-1');

class Harness {
  readonly time = new VirtualTime();
  readonly failures: unknown[] = [];
  /** Turns of the event loop in which a query was run. */
  readonly ranIn: number[] = [];
  readonly statuses: ReadStatus[] = [];
  takesMs = 0;
  serves = true;
  run: () => Uint8Array = () => Uint8Array.of(1);
  #turn = 0;
  readonly #waiters = new Waiters(this.time, this.time);
  readonly #server = new QueryServer({
    frames: codec('storage'),
    waiters: this.#waiters,
    readers: { recordRead: () => undefined },
    clock: this.time,
    timers: this.time,
    served: {
      isServing: () => this.serves,
      clusterTag: () => 7,
      appliedPosition: () => ({ index: logIndex(5), revision: revision(5) }),
      need: () => undefined,
      tryConfineError: (error: unknown) => error instanceof RangeError,
      onFailure: (error) => this.failures.push(error),
      stateMachine: () =>
        ({
          revision: revision(5),
          accessRevision: 0,
          query: (_query: unknown, _isTimeUp: unknown, page: ByteWriter) => {
            this.time.nowMs += this.takesMs;
            this.ranIn.push(this.#turn);
            return page.raw(this.run()).view();
          },
        }) as unknown as StateMachine,
    },
  });

  ask(minIndex = 1, waitMs = 100): void {
    const request = { minIndex: logIndex(minIndex), minRevision: revision(0), waitMs };
    const body = encodeQueryRequest({ ...request, query: range() });
    this.#server.onQuery({
      subject: 'read',
      payload: codec('gateway').seal(FrameKind.query, term(1), body),
      isRequest: true,
      respond: (answer) => {
        const frame = codec('gateway').open(answer, FrameKind.queryReply)!;
        this.statuses.push(decodeQueryReply(frame.body).status);
      },
    });
  }

  turns(count: number): void {
    for (let turn = 0; turn < count; turn++) {
      this.time.after(0, () => (this.#turn += 1));
      this.time.goTo(this.time.nowMs);
    }
  }
}

test('short queries run in one turn, and the server yields after a long one', () => {
  const harness = new Harness();
  for (let asked = 0; asked < 3; asked++) harness.ask();
  expect(harness.ranIn).toEqual([]);
  harness.turns(1);
  expect(harness.ranIn).toEqual([1, 1, 1]);
  harness.takesMs = 2;
  for (let asked = 0; asked < 3; asked++) harness.ask();
  harness.turns(20);
  expect(harness.ranIn.slice(3)).toEqual([2, 10, 18]);
  expect(new Set(harness.statuses)).toEqual(new Set([ReadStatus.served]));
});

test('a query that its gateway has abandoned is not run', () => {
  const harness = new Harness();
  harness.takesMs = 60;
  for (let asked = 0; asked < 3; asked++) harness.ask();
  harness.turns(20);
  expect(harness.ranIn).toEqual([1, 9]);
  expect(harness.statuses.at(-1)).toBe(ReadStatus.behind);
});

test('late, fenced and unreadable queries get the matching refusal, and the limit holds', () => {
  const harness = new Harness();
  harness.ask(9, 10);
  harness.time.goTo(20);
  harness.serves = false;
  harness.ask();
  expect(harness.statuses).toEqual([ReadStatus.behind, ReadStatus.behind]);
  harness.serves = true;
  for (let asked = 0; asked < 1_025; asked++) harness.ask();
  expect(harness.statuses.slice(2)).toEqual([ReadStatus.overloaded]);
  harness.run = () => {
    throw new Error('damaged');
  };
  harness.turns(1);
  expect(harness.failures).toHaveLength(1_024);
  expect(harness.statuses.at(-1)).toBe(ReadStatus.behind);
});

test('an unexpected error fails its query, and not the replica', () => {
  const harness = new Harness();
  harness.run = () => {
    throw new RangeError('Invalid array length');
  };
  harness.ask();
  harness.turns(1);
  expect([harness.statuses, harness.failures]).toEqual([[ReadStatus.failed], []]);
});
