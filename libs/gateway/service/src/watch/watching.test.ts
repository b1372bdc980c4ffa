/** Watches of a store in memory, with the budget of a small node. */
import { type KvCluster, type KvEntry, WatchedRevision } from '@kvstore/cluster-client';
import { type Failure, failure } from '@kvstore/contract';
import type { Change } from '@kvstore/state-machine';
import { revision } from '@kvstore/std';
import { AnswerBudget } from '../answers/answer-budget.ts';
import { JSON_FORMAT, PROTOBUF_FORMAT, sizesOf } from './memory/event-sizes.ts';
import { WatchMemory } from './memory/watch-memory.ts';
import { encodeRevisionJson, encodeRevisionProtobuf } from './shown-revision.ts';
import type { WatchOutput } from './watch-output.ts';
import type { WatchTarget } from './watch-target.ts';
import { Watching } from './watching.ts';

const PROGRESS_MS = 30_000;
const ZEROS = Buffer.alloc(100_000);
const LATE = 4e12;

let budget: AnswerBudget;
let memory: WatchMemory;
let reads: { all: number; running: number; most: number };

beforeEach(() => {
  jest.useFakeTimers();
  budget = new AnswerBudget(12 * 1024 ** 2);
  memory = new WatchMemory(budget);
  reads = { all: 0, running: 0, most: 0 };
});
afterEach(() => void jest.useRealTimers());

const settled = (): Promise<void> => jest.advanceTimersByTimeAsync(0);

function entryWith(value: Buffer, modRevision = 1): KvEntry {
  const times = { createdAt: LATE, updatedAt: LATE, expiresAt: LATE };
  const tags = [{ name: 'a', value: '"ü"' }];
  return {
    value,
    modRevision,
    createRevision: 1,
    version: 1,
    contentType: 'a/b',
    tags,
    ...times,
  } as unknown as KvEntry;
}

/** Deletes, or puts of `value`. */
function revisionOf(modRevision: number, keys: number, value?: Buffer): WatchedRevision {
  const record = value
    ? { kind: 'value', ...entryWith(value, modRevision) }
    : { kind: 'tombstone', cause: 'delete', modRevision };
  const changeOf = (_: unknown, n: number) =>
    ({ namespace: 'default', key: Buffer.from(`k${n}`), record }) as Change;
  return new WatchedRevision(revision(modRevision), Array.from({ length: keys }, changeOf));
}

async function get(): Promise<object> {
  reads.all += 1;
  reads.most = Math.max(reads.most, ++reads.running);
  await Promise.resolve();
  reads.running -= 1;
  return { kind: 'found', entry: entryWith(ZEROS) };
}

/** The client of a watch that has opened at revision 1. */
class Client implements WatchOutput {
  readonly format = JSON_FORMAT;
  readonly connection = this;
  readonly watch = { delivered: 1, resume: jest.fn(), close: jest.fn() };
  readonly watching: Watching;
  readonly messages: Buffer[] = [];
  readonly open = jest.fn();
  readonly progress = jest.fn();
  readonly end = jest.fn<void, [Failure, number | undefined]>();
  readonly disconnect = jest.fn(() => {
    this.unsentBytes = 0;
    this.watching.close();
  });
  unsentBytes = 0;
  isStalled = false;
  copiesMessages = false;

  constructor(previous = false) {
    const client = { watch: () => this.watch, get } as unknown as KvCluster;
    const range = { kind: 'prefix', namespace: 'default', prefix: new Uint8Array(0) };
    const target = { range, previous, progressMs: PROGRESS_MS } as WatchTarget;
    const failureOf = (error: unknown): Failure => failure('INTERNAL', String(error));
    this.watching = new Watching(
      { client, memory, timeoutMs: 5_000, failureOf, onClosed: jest.fn() },
      target,
      this,
    );
    this.watching.open(revision(1));
  }

  changes(watched: WatchedRevision): boolean {
    this.messages.push(watched.renderCached(encodeRevisionJson));
    if (this.isStalled) this.unsentBytes += watched.renderCached(encodeRevisionJson).length;
    return !this.isStalled;
  }
}

test('progress comes one interval after the last change, not up to two', () => {
  const { watching, progress } = new Client();
  jest.advanceTimersByTime(1);
  watching.deliver(revisionOf(2, 1));
  jest.advanceTimersByTime(PROGRESS_MS - 1);
  expect(progress).not.toHaveBeenCalled();
  jest.advanceTimersByTime(1 + PROGRESS_MS);
  expect(progress).toHaveBeenCalledTimes(2);
});

test('no progress comes after the client has gone', () => {
  const { watching, progress } = new Client();
  watching.close();
  jest.advanceTimersByTime(2 * PROGRESS_MS);
  expect(progress).not.toHaveBeenCalled();
});

test('previous values are read in steps, once for all watchers, and left out beyond the limit', async () => {
  const [gone, first, second] = [new Client(true), new Client(true), new Client(true)];
  for (const { watching } of [gone, first, second]) watching.deliver(revisionOf(2, 20));
  await Promise.resolve();
  gone.watching.close();
  await settled();
  expect(reads).toMatchObject({ all: 20, most: memory.readsMax });
  const message = first.messages[0]!;
  expect(second.messages[0] === message).toBe(true);
  expect(message.length).toBeLessThanOrEqual(memory.messageBytesMax);
  const { events } = JSON.parse(message.toString());
  expect(events).toHaveLength(20);
  expect(events[0].previous.value).toHaveLength(ZEROS.length);
  expect(events[19].previous).toMatchObject({
    omitted_bytes: ZEROS.length,
    checksum: events[0].previous.checksum,
  });
  expect(budget.heldBytes).toBe(0);
});

test('a revision that is too large for a message ends the watch as a gap, and names the limit', async () => {
  const { watching, end } = new Client();
  watching.deliver(revisionOf(5, 11, ZEROS));
  await settled();
  const extra = { oldest: 5, limit: memory.messageBytesMax };
  expect(end.mock.calls).toMatchObject([[{ code: 'REVISION_COMPACTED', extra }, 1]]);
  expect(budget.heldBytes).toBe(0);
});

test('a stalled client is disconnected only when another watch waits for its memory', async () => {
  const [stalled, waiting, small] = [new Client(), new Client(), new Client()];
  const text = Buffer.alloc(100_000, 'x');
  stalled.isStalled = true;
  stalled.watching.deliver(revisionOf(2, 10, text));
  await jest.advanceTimersByTimeAsync(0);
  jest.advanceTimersByTime(5_000);
  expect(stalled.disconnect).not.toHaveBeenCalled();

  expect(waiting.watching.deliver(revisionOf(3, 10, text))).toBe('declined');
  small.watching.deliver(revisionOf(4, 1));
  expect(small.messages).toHaveLength(1);
  await jest.advanceTimersByTimeAsync(50);
  expect(stalled.disconnect).toHaveBeenCalledTimes(1);
  expect(waiting.watch.resume).toHaveBeenCalledTimes(1);
  expect(waiting.watching.deliver(revisionOf(3, 10, text))).toBe(true);
  await settled();
  expect([waiting.messages.length, budget.heldBytes]).toEqual([1, 0]);
});

test('connections that copy a shared message take turns', async () => {
  const [first, second] = [new Client(), new Client()];
  for (const client of [first, second]) {
    client.copiesMessages = true;
    client.isStalled = true;
    client.watching.deliver(revisionOf(2, 3, ZEROS));
  }
  await settled();
  expect([first.messages.length, second.messages.length]).toEqual([1, 0]);
  first.unsentBytes = 0;
  first.watching.resume();
  await settled();
  expect(second.messages).toHaveLength(1);
});

test('an unread message keeps its memory after its watch has ended', async () => {
  const client = new Client();
  client.isStalled = true;
  client.watching.deliver(revisionOf(2, 1, ZEROS));
  await settled();
  client.watching.close();
  expect(budget.heldBytes).toBeGreaterThan(client.unsentBytes);
  client.unsentBytes = 0;
  jest.advanceTimersByTime(50);
  expect(budget.heldBytes).toBe(0);
});

test.each([false, true])(
  'an output that throws ends its watch before that revision (previous: %s)',
  async (previous) => {
    const client = new Client(previous);
    client.changes = () => {
      throw new RangeError('Invalid string length');
    };
    client.watching.deliver(revisionOf(2, 1));
    await settled();
    expect(client.end.mock.calls).toMatchObject([[{ code: 'INTERNAL' }, 1]]);
    expect(client.watch.close).toHaveBeenCalled();
    expect(budget.heldBytes).toBe(0);
  },
);

test.each([undefined, '', '00', '0a22', 'ff', 'c3bc'])(
  'the estimate bounds a message with values of %s',
  (hex) => {
    const watched = revisionOf(
      LATE,
      50,
      hex === undefined ? hex : Buffer.from(hex.repeat(999), 'hex'),
    );
    expect(encodeRevisionJson(watched).length).toBeLessThanOrEqual(
      JSON_FORMAT.bytesOf(sizesOf(watched)),
    );
    expect(encodeRevisionProtobuf(watched).length).toBeLessThanOrEqual(
      PROTOBUF_FORMAT.bytesOf(sizesOf(watched)),
    );
  },
);
