import { ByteWriter, encodeUtf8 } from '@kvstore/std';
import { PATCH_LEVEL } from '../feature-level.ts';
import { del, put, TestMachine, write } from '../machine.test-support.ts';
import { RejectCode } from '../outcomes/outcome.ts';
import { decodeCommand, encodeCommand, requiredLevelOf } from './command-codec.ts';
import type { Command } from './command.ts';
import type { PatchCommand } from './patch.ts';

/** A patch command as it is decoded from the log, with its digest. */
function patch(text: string, more: Partial<PatchCommand> = {}): Command {
  const writer = new ByteWriter();
  encodeCommand(writer, {
    ...del('k'),
    kind: 'patch',
    patch: encodeUtf8(text),
    ttlMs: 'keep',
    ...more,
  });
  return decodeCommand(writer.finish());
}

test('a patch is refused below its feature level, and apply checks its syntax', () => {
  const machine = new TestMachine();
  machine.raise(PATCH_LEVEL - 1);
  expect(machine.run([put('k', '{}'), patch('{}')])[1]).toMatchObject({
    code: RejectCode.featureLevel,
  });
  machine.raise();
  expect(machine.run([patch('{"a'), patch('{}')])).toMatchObject([
    { code: RejectCode.invalidArgument },
    { version: 2 },
  ]);
});

test('only an addition with a time to live needs the feature level of patches', () => {
  const levels = [undefined, 1].map((ttlMs) => {
    const success = [{ kind: 'add', key: encodeUtf8('n'), by: 1, ttlMs }] as const;
    return requiredLevelOf({ kind: 'transaction', ...write, compares: [], success, failure: [] });
  });
  expect(levels).toEqual([2, PATCH_LEVEL]);
});

test('an idempotency key remembers the outcome of a patch, but not a stale validation', () => {
  const machine = new TestMachine();
  machine.raise();
  machine.run([put('k', '{}')]);
  const attempts = [0, 1, 2].map((validatedFor) =>
    patch('{"a":1}', { idempotencyKey: 'once', validatedFor }),
  );
  expect(machine.run(attempts)).toMatchObject([
    { code: RejectCode.valueChanged },
    { version: 2 },
    { version: 2 },
  ]);
});
