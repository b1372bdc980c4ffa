import { ByteWriter, encodeUtf8, revision } from '@kvstore/std';
import type { Command } from '../commands/command.ts';
import { del, put, putUpload, TestMachine, write } from '../machine.test-support.ts';
import { UPLOAD_TOTALS_KEY } from '../keys/ordered-keys.ts';
import { RejectCode } from '../outcomes/outcome.ts';
import { checkStore } from '../store-check.test-support.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const begin = (more: object = {}): Command => {
  const fields = { kind: 'upload-begin', key: encodeUtf8('k'), conditions: [], bytes: 0 } as const;
  return { ...write, ...fields, ...more };
};
const chunk = (upload: number, n: number, text: string): Command => ({
  kind: 'upload-chunk',
  ...write,
  upload,
  n,
  bytes: encodeUtf8(text),
});
const refused = (code: keyof typeof RejectCode): object => ({
  kind: 'rejected',
  code: RejectCode[code],
});

let machine: TestMachine;
const staged = (): object => machine.machine.stagedTotals;
/** Applies clock entries while something is left to do. */
const settle = (): void => {
  while (machine.machine.hasBackgroundWork) machine.entry([]);
};

beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
});
afterEach(() => checkStore(machine.store));

test('a chunked value becomes visible atomically', () => {
  const upload = machine.upload(['he', 'll', 'o']);
  expect(machine.text('k')).toBe('not-found');
  expect(staged()).toEqual({ uploads: 1, bytes: 5, chunks: 3 });
  const command = putUpload('k', { upload, count: 3, bytes: 5 }, { contentType: 'a/b' });
  expect(machine.run([command])).toMatchObject([{ kind: 'put', revision: 1, version: 1 }]);
  expect(machine.text('k')).toBe('hello');
  expect(machine.get('k')).toMatchObject({ contentType: 'a/b', checksum: 7, value: { length: 0 } });
  expect(machine.machine.statistics).toEqual({ keys: 1, bytes: 6 });
  expect(staged()).toEqual({ uploads: 0, bytes: 0, chunks: 3 });
  machine.restart();
  expect(staged()).toEqual({ uploads: 0, bytes: 0, chunks: 3 });
});

test("the final put must match the upload's id, namespace, chunk count and size", () => {
  const upload = machine.upload(['ab']);
  const at = { upload, count: 1, bytes: 2 };
  const wrong = [{ count: 2 }, { bytes: 3 }].map((more) => putUpload('k', { ...at, ...more }));
  const strange = putUpload('k', at, { namespace: 'other' });
  const unknown = putUpload('k', { ...at, upload: upload + 1 });
  expect(machine.run([...wrong, strange, unknown])).toMatchObject([
    refused('invalidArgument'),
    refused('invalidArgument'),
    refused('uploadNotFound'),
    refused('uploadNotFound'),
  ]);
  expect(machine.run([putUpload('k', at), putUpload('l', at)])).toMatchObject([
    { kind: 'put' },
    refused('uploadNotFound'),
  ]);
});

test('a condition is checked before the upload, and again at its end', () => {
  const absent = { conditions: [{ kind: 'absent' as const }] };
  machine.run([put('k', 'v')]);
  expect(machine.run([begin(absent)])).toMatchObject([refused('conditionFailed')]);
  const upload = machine.upload(['ab']);
  const last = putUpload('k', { upload, count: 1, bytes: 2 }, absent);
  expect(machine.run([last])).toMatchObject([refused('conditionFailed')]);
  expect(staged()).toMatchObject({ uploads: 1 });
});

test('a repeated request has its first outcome, although the value was uploaded again', () => {
  const once = { idempotencyKey: 'once', digest: 5 };
  const puts = [machine.upload(['ab']), machine.upload(['ab'])].map((upload) =>
    putUpload('k', { upload, count: 1, bytes: 2 }, once),
  );
  const [first, second] = machine.run(puts);
  expect(second).toEqual(first);
  expect(machine.machine.revision).toBe(1);
});

test('an upload is refused below its level, and above the limits', () => {
  const old = new TestMachine();
  old.raise(4);
  expect(old.run([begin()])).toMatchObject([refused('featureLevel')]);
  expect(machine.run([begin({ bytes: 16 * 1024 * 1024 + 1 })])).toMatchObject([
    refused('invalidArgument'),
  ]);
  const [large, empty] = ['x'.repeat(256 * 1024 + 1), ''].map((text) => chunk(9, 0, text));
  expect(machine.run([large as Command, empty as Command, chunk(9, 64, 'x')])).toMatchObject([
    refused('invalidArgument'),
    refused('invalidArgument'),
    refused('invalidArgument'),
  ]);
});

test('all uploads together have a limit', () => {
  const full = new TestMachine();
  full.raise();
  const upload = full.upload(['ab']);
  // As if others had staged all but one byte.
  const limit = 2 * 1024 ** 3;
  const totals = new ByteWriter().u64(upload).u32(1);
  full.store.put(
    UPLOAD_TOTALS_KEY,
    totals
      .u64(limit - 1)
      .u64(1)
      .finish(),
  );
  full.restart();
  expect(
    full.run([begin({ bytes: 2 }), chunk(upload, 1, 'xy'), chunk(upload, 1, 'x')]),
  ).toMatchObject([refused('uploadsFull'), refused('uploadsFull'), { kind: 'upload', chunks: 2 }]);
});

test('an upload is gone an hour after its last chunk, some chunks in each entry', () => {
  const upload = machine.upload(['a'], { stamp: 1 });
  machine.run([chunk(upload, 1, 'b')], { stamp: 30 * MINUTE });
  machine.clock(90 * MINUTE - 1);
  expect(machine.chunk(upload, 1)).toBe('b');
  expect(machine.machine.nextDue).toBeLessThanOrEqual(90 * MINUTE);
  machine.clock(90 * MINUTE);
  expect(staged()).toEqual({ uploads: 0, bytes: 0, chunks: 0 });
  expect(machine.chunk(upload, 0)).toBeUndefined();
  expect(machine.run([chunk(upload, 2, 'c')])).toMatchObject([refused('uploadNotFound')]);
});

test('an upload can be discarded, and its chunks are removed by the next entries', () => {
  const upload = machine.upload(Array.from({ length: 64 }, () => 'x'));
  machine.run([{ kind: 'upload-discard', ...write, upload }]);
  expect(machine.machine.hasBackgroundWork).toBe(true);
  expect(staged()).toEqual({ uploads: 0, bytes: 0, chunks: 64 });
  // An entry with commands removes 32 items.
  machine.run([put('k', 'v')]);
  expect(staged()).toMatchObject({ chunks: 0 });
  settle();
  expect(machine.run([{ kind: 'upload-discard', ...write, upload }])).toMatchObject([
    { kind: 'upload', chunks: 0 },
  ]);
});

describe('the chunks of a value that is replaced', () => {
  /** The ways in which the value of `k` can be replaced or removed. */
  const ends: Record<string, () => void> = {
    'by another value': () => void machine.run([put('k', 'new')]),
    'by a delete': () => void machine.run([del('k')]),
    'by other chunks': () => void machine.putChunks('k', ['n', 'ew']),
    'by a transaction': () =>
      void machine.run([
        {
          kind: 'transaction',
          ...write,
          compares: [],
          success: [{ kind: 'delete', key: encodeUtf8('k') }],
          failure: [],
        },
      ]),
    'by a delete of its range': () =>
      void machine.run([
        {
          kind: 'delete-range',
          ...write,
          from: encodeUtf8('a'),
          to: undefined,
          notAfter: undefined,
        },
      ]),
  };

  test.each(Object.keys(ends))('%s stay as long as the history', (name) => {
    const upload = machine.putChunks('k', ['a', 'b'], { stamp: 1_000 });
    machine.clock(HOUR);
    ends[name]?.();
    machine.run([put('other', 'later')], { stamp: 2 * HOUR });
    machine.clock(2 * HOUR + DAY - 1);
    settle();
    expect(machine.text('k', 1)).toBe('ab');
    const due = machine.machine.nextDue ?? 0;
    expect(due).toBeGreaterThanOrEqual(2 * HOUR + DAY);
    machine.clock(due);
    expect(machine.machine.hasBackgroundWork).toBe(true);
    settle();
    expect(machine.text('k', 1)).toBe('compacted');
    expect(machine.chunk(upload, 0)).toBeUndefined();
  });

  test('stay until there is a later revision, and nothing wakes the leader', () => {
    machine.putChunks('k', ['a', 'b']);
    machine.run([del('k')]);
    machine.clock(1_000 * DAY);
    settle();
    expect(machine.machine.nextDue).toBeUndefined();
    expect(machine.text('k', 1)).toBe('ab');
  });

  test('are removed when a command drops the history', () => {
    const upload = machine.putChunks('k', ['a', 'b'], { stamp: 1_000 });
    machine.run([put('k', 'new')], { stamp: HOUR });
    const compact = { kind: 'compact', ...write, revision: revision(2) } as const;
    machine.run([compact], { stamp: HOUR + MINUTE });
    settle();
    expect(machine.text('k', 1)).toBe('ab');
    machine.run([compact], { stamp: HOUR + 2 * MINUTE });
    settle();
    expect(machine.chunk(upload, 1)).toBeUndefined();
  });

  test('stay for ever if all history is kept, and nothing wakes the leader', () => {
    const rule = { kind: 'set-retention', ...write, ageMs: 0, revisions: 0 } as const;
    machine.run([rule], { stamp: 1 });
    machine.putChunks('k', ['a', 'b']);
    machine.run([del('k')]);
    machine.clock(1_000 * DAY);
    settle();
    expect(machine.machine.nextDue).toBeUndefined();
    expect(machine.text('k', 1)).toBe('ab');
  });
});

test('a change of the time to live leaves the chunks to both versions', () => {
  const upload = machine.putChunks('k', ['a', 'b'], { stamp: 1_000 });
  const { key, conditions } = put('k', '');
  const keep = { kind: 'set-ttl', ...write, key, conditions, ttlMs: 10 * DAY } as const;
  machine.run([keep, put('other', 'later')], { stamp: HOUR });
  machine.clock(5 * DAY);
  settle();
  expect(machine.text('k', 1)).toBe('compacted');
  expect(machine.text('k')).toBe('ab');
  // The key expires.
  machine.clock(HOUR + 10 * DAY);
  expect(machine.text('k')).toBe('not-found');
  expect(machine.text('k', 2)).toBe('ab');
  machine.run([put('other', 'later')]);
  machine.clock(12 * DAY);
  settle();
  expect(machine.chunk(upload, 0)).toBeUndefined();
});

test('the chunks of a key with a lease are removed with its history', () => {
  const [lease] = machine.run([{ kind: 'lease-grant', ...write, ttlMs: 5_000 }], { stamp: 1_000 });
  const id = lease?.kind === 'leased' ? lease.lease : 0;
  const upload = machine.upload(['a', 'b']);
  machine.run([
    putUpload('k', { upload, count: 2, bytes: 2 }, { lease: id, contentEncoding: 'br' }),
  ]);
  expect(machine.text('k')).toBe('ab');
  machine.clock(MINUTE);
  expect(machine.text('k')).toBe('not-found');
  machine.run([put('other', 'later')]);
  machine.clock(2 * DAY);
  settle();
  expect(machine.chunk(upload, 0)).toBeUndefined();
});

test('a transaction can compare a chunked value, but cannot add to it', () => {
  machine.putChunks('k', ['12', '34']);
  const key = encodeUtf8('k');
  const compares = (
    [
      ['equal', '1234'],
      ['equal', ''],
      ['equal', '12'],
      ['not-equal', '123'],
      ['greater', '12'],
      ['less', '12345'],
      ['less', '1234'],
    ] as const
  ).map(([relation, operand]) => {
    return { key, target: 'value', relation, operand: encodeUtf8(operand) } as const;
  });
  const transaction = { kind: 'transaction', ...write, success: [], failure: [] } as const;
  const [outcome] = machine.run([{ ...transaction, compares }]);
  expect(outcome).toMatchObject({ failed: [{ place: 1 }, { place: 2 }, { place: 6 }] });
  const add = { kind: 'add', key, by: 1 } as const;
  expect(machine.run([{ ...transaction, compares: [], success: [add] }])).toMatchObject([
    refused('notAnInteger'),
  ]);
});
