/** For tests: keys whose index rows take 600 KB, and a machine that checks what each entry writes. */
import { assert, encodeUtf8 } from '@kvstore/std';
import type { Batch, Command } from '../commands/command.ts';
import type { PutCommand } from '../commands/put.ts';
import { addIndex } from '../features/indexes.test-support.ts';
import { type EntryOptions, put, TestMachine, write } from '../machine.test-support.ts';
import { type BatchOutcome, type Outcome, RejectCode } from '../outcomes/outcome.ts';

export const MIB = 1024 ** 2;
/** This many heavy keys exceed the lowest work limit. */
export const TOO_MANY = 30;
export const BY_TAG = addIndex('by-tag', ['each:/tags'], { prefix: 'h' });

/** The key is padded with zero bytes, each of which is stored as two. */
export function heavyKey(n: number): string {
  return `h${String(n).padStart(3, '0')}`.padEnd(1_024, '\0');
}

/** Values with different numbers share no tag. */
export function heavyValue(n: number): string {
  return JSON.stringify({ tags: Array.from({ length: 256 }, (_, tag) => `${n}.${tag}`) });
}

export function heavyPuts(count: number, more: Partial<PutCommand> = {}): PutCommand[] {
  return Array.from({ length: count }, (_, n) => put(heavyKey(n), heavyValue(n), more));
}

export function deleteAll(from = encodeUtf8('h')): Extract<Command, { kind: 'delete-range' }> {
  return { kind: 'delete-range', ...write, from, to: undefined, notAfter: undefined };
}

export function workLimit(bytes: number): Extract<Command, { kind: 'set-work-limit' }> {
  const limit = { bytes, isAutomatic: false };
  return { kind: 'set-work-limit', ...write, limit, ifAutomatic: false };
}

export function isDeferred(outcome: Outcome | undefined): boolean {
  return outcome?.kind === 'rejected' && outcome.code === RejectCode.deferred;
}

/** Sends deferred commands again, as a gateway does. */
export function runAll(machine: TestMachine, commands: readonly Command[]): Outcome[] {
  const decided: Outcome[] = [];
  for (let rounds = 0; decided.length < commands.length; rounds++) {
    assert(rounds < 100, 'deferred commands make no progress');
    decided.push(
      ...machine.run(commands.slice(decided.length)).filter((each) => !isDeferred(each)),
    );
  }
  return decided;
}

/** Restarts before each entry, so that nothing can depend on memory. */
export class MeasuredMachine extends TestMachine {
  /** The most bytes that one entry has written to the store. */
  entryBytesMax = 0;

  constructor(level?: number) {
    super();
    this.raise(level);
  }

  override entry(batches: readonly Batch[], options?: EntryOptions): readonly BatchOutcome[] {
    const before = this.store.writtenBytes;
    this.restart();
    const outcomes = super.entry(batches, options);
    this.entryBytesMax = Math.max(this.entryBytesMax, this.store.writtenBytes - before);
    return outcomes;
  }
}
