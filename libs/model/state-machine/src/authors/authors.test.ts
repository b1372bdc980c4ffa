import { APPLY_FEATURES } from '@kvstore/features/apply';
import { assert, ByteWriter, encodeUtf8, logTimeMs, revision } from '@kvstore/std';
import { commandBytesMax, decodeCommand, encodeCommand } from '../commands/command-codec.ts';
import type { Command } from '../commands/command.ts';
import type { PutCommand } from '../commands/put.ts';
import { AUTHORS_LEVEL } from '../feature-level.ts';
import { Space } from '../keys/ordered-keys.ts';
import { del, put, TestMachine, write } from '../machine.test-support.ts';
import { RejectCode } from '../outcomes/outcome.ts';
import { decodeResult } from '../queries/query.ts';
import { startOver } from '../restore/start-over.ts';
import { authorOf, ownPrincipal } from './attribution.ts';

const NO_BOUND = new Uint8Array(0);

function machineAt(level: number): TestMachine {
  const machine = new TestMachine();
  machine.raise(level);
  return machine;
}

/** Newest first. */
function historyOf({ machine }: TestMachine, key: string): string[] {
  const page = { below: undefined, limit: 100, bytesMax: 1e6 };
  const query = { kind: 'history', namespace: 'default', key: encodeUtf8(key), ...page } as const;
  const result = decodeResult<typeof query>(
    'history',
    machine.query(query, () => false),
  );
  assert('versions' in result, 'a history is always readable');
  return result.versions.map((version) => {
    const { author = '-', message = '-' } = result.attributions?.of(version) ?? {};
    return `${author} ${message}`;
  });
}

function historyPairs({ store }: TestMachine) {
  return store.pairs().filter(({ key }) => key[0] !== Space.system);
}

function transaction(keys: readonly string[], message: string): Command {
  const success = keys.map((key) => put(key, 'v'));
  return { kind: 'transaction', ...write, message, compares: [], success, failure: [] };
}

function throughTheLog(command: PutCommand): Command {
  const writer = new ByteWriter();
  encodeCommand(writer, command);
  expect(writer.length).toBeLessThanOrEqual(commandBytesMax(command));
  return decodeCommand(writer.finish());
}

test('each revision of an entry has the author and message of its own command', () => {
  const machine = machineAt(AUTHORS_LEVEL);
  machine.run([
    put('a', '1', { message: 'first' }),
    put('a', '2', { principal: 'bob' }),
    put('a', '3', { principal: 'anonymous', message: 'open' }),
    del('a', { principal: ownPrincipal('restore') }),
  ]);
  machine.restart();
  expect(historyOf(machine, 'a')).toEqual(['(restore) -', '- open', 'bob -', 'alice first']);
});

test('an expiry is the work of the store, also when a command meets the expired key', () => {
  const machine = machineAt(AUTHORS_LEVEL);
  // More keys expire than the two entries of the next run remove, so the put finds the last one.
  const keys = Array.from({ length: 100 }, (_, n) => `k${100 + n}`);
  machine.run(keys.map((key) => put(key, '1', { ttlMs: 10 })));
  machine.run([put('k199', '2', { principal: 'bob', message: 'again' })], { stamp: 20 });
  machine.clock(30);
  expect(historyOf(machine, 'k199')).toEqual(['bob again', '(expiry) -', 'alice -']);
  expect(historyOf(machine, 'k198')).toEqual(['(expiry) -', 'alice -']);
});

test('a revision stores its message once, and every page of its changes has it', () => {
  const machine = machineAt(AUTHORS_LEVEL);
  machine.run([transaction(['a', 'b', 'c'], 'all three')]);
  const stored = historyPairs(machine).filter(({ value }) =>
    Buffer.from(value).includes('all three'),
  );
  expect(stored).toHaveLength(1);
  expect(historyOf(machine, 'c')).toEqual(['alice all three']);
  for (const taken of [0, 1, 2]) {
    const at = { revision: revision(1), taken };
    const query = {
      kind: 'changes',
      namespace: '',
      from: NO_BOUND,
      to: undefined,
      at,
      bytesMax: 0,
    } as const;
    const page = decodeResult<typeof query>(
      'changes',
      machine.machine.query(query, () => false),
    );
    assert('changes' in page, 'the revision is kept');
    expect(page.changes.map(({ record }) => page.attributions?.of(record))).toEqual([
      { author: 'alice', message: 'all three' },
    ]);
  }
});

test('an open store without messages stores what the level before stored', () => {
  const [before, after] = [AUTHORS_LEVEL - 1, AUTHORS_LEVEL].map((level) => {
    const machine = machineAt(level);
    const open = { principal: 'anonymous' };
    machine.run([put('a', '1', open), put('b', '1', { ...open, ttlMs: 10 }), del('a', open)]);
    machine.clock(20);
    return historyPairs(machine);
  });
  expect(after).toEqual(before);
});

test('a version that outlives its compacted revision has no author, whatever the replica still stores', () => {
  const machine = machineAt(AUTHORS_LEVEL);
  machine.run([put('a', '1', { message: 'old' }), put('a', '2', { message: 'new' })]);
  machine.run([{ kind: 'compact', ...write, revision: revision(1) }], { stamp: 600_000 });
  expect(historyOf(machine, 'a')).toEqual(['alice new', '- -']);
});

test('after a restore from files, a key has the restore as its author until it is written again', () => {
  const machine = machineAt(AUTHORS_LEVEL);
  machine.run([put('a', '1', { message: 'old' })]);
  const start = { revision: revision(9_000), idBase: 1e9, logTime: logTimeMs(0) };
  Array.from(startOver(machine.store, APPLY_FEATURES, start));
  machine.restart();
  machine.run([put('a', '2', { message: 'new' })]);
  expect(historyOf(machine, 'a')).toEqual(['alice new', '(restore) -']);
});

test('below its level, a message is refused and no author is stored', () => {
  const machine = machineAt(AUTHORS_LEVEL - 1);
  expect(machine.run([put('a', '1', { message: 'early' }), put('a', '2')])).toMatchObject([
    { kind: 'rejected', code: RejectCode.featureLevel },
    { kind: 'put' },
  ]);
  expect(historyOf(machine, 'a')).toEqual(['- -']);
});

test('a message has at most 1,024 bytes', () => {
  const machine = machineAt(AUTHORS_LEVEL);
  const longest = `${'€'.repeat(341)}.`;
  const commands = [longest, `${longest}.`].map((message) => put('a', '1', { message }));
  expect(machine.run(commands.map(throughTheLog))).toMatchObject([
    { kind: 'put' },
    { kind: 'rejected', code: RejectCode.invalidArgument },
  ]);
  expect(historyOf(machine, 'a')).toEqual([`alice ${longest}`]);
});

test('a retry has the same message: another one is another request', () => {
  const machine = machineAt(AUTHORS_LEVEL);
  const commands = ['why', 'why', 'because', undefined].map((message) =>
    throughTheLog(put('a', '1', { message, idempotencyKey: 'once' })),
  );
  const conflict = { kind: 'rejected', code: RejectCode.idempotencyConflict };
  expect(machine.run(commands)).toMatchObject([
    { revision: 1 },
    { kind: 'put' },
    conflict,
    conflict,
  ]);
  expect(historyOf(machine, 'a')).toEqual(['alice why']);
});

test('no username gives the author of the store’s own work', () => {
  const principals = ['restore', '(restore)', ownPrincipal('restore'), '(guest)', 'anonymous'];
  expect(principals.map(authorOf)).toEqual([
    'restore',
    'user:(restore)',
    '(restore)',
    '(guest)',
    undefined,
  ]);
});
