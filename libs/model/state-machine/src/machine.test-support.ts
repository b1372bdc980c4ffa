/**
 * Helpers for tests: commands, batches and entries, and a machine that numbers the entries itself.
 */
import { APPLY_FEATURES } from '@kvstore/features/apply';
import {
  assert,
  decodeUtf8,
  encodeUtf8,
  logIndex,
  logTimeMs,
  type Revision,
  revision,
  term,
} from '@kvstore/std';
import type { Batch, Command } from './commands/command.ts';
import type { DeleteCommand } from './commands/delete.ts';
import type { PutUploadCommand } from './commands/put-upload.ts';
import type { PutCommand } from './commands/put.ts';
import { FEATURE_LEVEL } from './feature-level.ts';
import type { Pause } from './features/pause.ts';
import { MemoryStore } from './keys/memory-store.test-support.ts';
import { decodeOutcomes } from './outcomes/outcome-codec.ts';
import type { BatchOutcome, Outcome } from './outcomes/outcome.ts';
import { decodeResult } from './queries/query.ts';
import { StateMachine } from './state-machine.ts';
import { type Chunks, decodeRecord, type ValueRecord } from './records/stored-record.ts';

export function put(key: string, value: string, more: Partial<PutCommand> = {}): PutCommand {
  return {
    kind: 'put',
    namespace: 'default',
    key: encodeUtf8(key),
    value: encodeUtf8(value),
    contentType: 'text/plain',
    tags: [],
    ttlMs: undefined,
    conditions: [],
    principal: 'alice',
    idempotencyKey: undefined,
    digest: 0,
    ...more,
  };
}

export function del(key: string, more: Partial<DeleteCommand> = {}): DeleteCommand {
  return {
    kind: 'delete',
    namespace: 'default',
    key: encodeUtf8(key),
    conditions: [],
    principal: 'alice',
    idempotencyKey: undefined,
    digest: 0,
    ...more,
  };
}

/** Fields that all writes have. */
export const write = {
  namespace: 'default',
  principal: 'alice',
  idempotencyKey: undefined,
  digest: 0,
} as const;

export function putUpload(
  key: string,
  chunks: Chunks,
  more: Partial<PutUploadCommand> = {},
): PutUploadCommand {
  return { ...put(key, ''), kind: 'put-upload', chunks, checksum: 7, ...more };
}

export interface EntryOptions {
  readonly stamp?: number;
  readonly opening?: boolean;
}

export class TestMachine {
  readonly store: MemoryStore;
  machine: StateMachine;

  constructor(store = new MemoryStore()) {
    this.store = store;
    this.machine = new StateMachine(store, APPLY_FEATURES);
  }

  /** A new machine over the same store, as after a crash. */
  restart(): void {
    this.machine = new StateMachine(this.store, APPLY_FEATURES);
  }

  entry(batches: readonly Batch[], options: EntryOptions = {}): readonly BatchOutcome[] {
    const stamp = options.stamp === undefined ? undefined : logTimeMs(options.stamp);
    const index = logIndex(this.machine.appliedIndex + 1);
    const opening = options.opening ?? false;
    return this.machine.apply({ index, term: term(1), opening, stamp, batches }).outcomes;
  }

  /** Applies the entry without commands by which a leader pauses background work. */
  pause(pause: Pause): void {
    this.entry([{ session: 0, batchNo: pause, doneBelow: 0, commands: [] }]);
  }

  /** Raises the feature level, by default to that of this build. */
  raise(level = FEATURE_LEVEL): void {
    const [outcome] = this.run([{ kind: 'raise-level', level, sessions: 'any' }]);
    assert(outcome?.kind === 'level-raised', 'the feature level does not rise');
  }

  /** Moves log time. */
  clock(stamp: number): void {
    this.entry([], { stamp });
  }

  /** Registers a session and returns its id. */
  register(ttlMs = 60_000, options: EntryOptions = {}): number {
    const knows = this.machine.featureLevel > 1 ? { knows: FEATURE_LEVEL } : {};
    const commands: Command[] = [{ kind: 'register-session', ttlMs, ...knows }];
    const batch = { session: 0, batchNo: 1, doneBelow: 1, commands };
    const outcome = applied(this.entry([batch], options))[0];
    assert(outcome?.kind === 'session-registered', 'registration failed');
    return outcome.session;
  }

  /** Applies commands in one entry, in a new session. */
  run(commands: readonly Command[], options: EntryOptions = {}): readonly Outcome[] {
    const session = this.register(1_000_000_000, options);
    return applied(this.entry([{ session, batchNo: 1, doneBelow: 1, commands }], options));
  }

  /** Stages an upload of these chunks, and returns its id. */
  upload(chunks: readonly string[], options: EntryOptions = {}): number {
    const begin = {
      kind: 'upload-begin',
      ...write,
      key: encodeUtf8('k'),
      conditions: [],
      bytes: 0,
    };
    const [begun] = this.run([begin as Command], options);
    assert(begun?.kind === 'upload', 'no upload has begun');
    const { upload } = begun;
    const commands = chunks.map((text, n): Command => {
      return { kind: 'upload-chunk', ...write, upload, n, bytes: encodeUtf8(text) };
    });
    this.run(commands, options);
    return upload;
  }

  /** Uploads a value in these chunks and writes it. Returns its upload. */
  putChunks(key: string, chunks: readonly string[], options: EntryOptions = {}): number {
    const upload = this.upload(chunks, options);
    const bytes = encodeUtf8(chunks.join('')).length;
    const [done] = this.run([putUpload(key, { upload, count: chunks.length, bytes })], options);
    assert(done?.kind === 'put', 'the upload is not written');
    return upload;
  }

  chunk(upload: number, n: number): string | undefined {
    const bytes = this.machine.query({ kind: 'chunk', upload, n }, () => false);
    const result = decodeResult('chunk', bytes);
    assert('chunk' in result, 'a chunk has no time');
    return result.chunk && decodeUtf8(result.chunk);
  }

  get(key: string, at?: number, namespace = 'default'): ValueRecord | string {
    const atRevision: Revision | undefined = at === undefined ? undefined : revision(at);
    const result = this.machine.get(namespace, encodeUtf8(key), atRevision);
    if (result.kind !== 'found') return result.kind;
    const record = decodeRecord(result.record.slice());
    assert(record.kind === 'value', 'a read found a tombstone');
    return record;
  }

  text(key: string, at?: number): string {
    const record = this.get(key, at);
    if (typeof record === 'string') return record;
    const { value, chunks } = record;
    if (chunks === undefined) return decodeUtf8(value);
    return Array.from({ length: chunks.count }, (_, n) => this.chunk(chunks.upload, n)).join('');
  }

  stored(session: number, batchNo: number): BatchOutcome | string {
    const stored = this.machine.storedOutcome(session, batchNo);
    return typeof stored === 'string' ? stored : decodeOutcomes(stored);
  }
}

/** The outcomes of the only batch. The batch must have been applied. */
export function applied(outcomes: readonly BatchOutcome[]): readonly Outcome[] {
  const [outcome] = outcomes;
  assert(outcomes.length === 1 && outcome?.kind === 'applied', 'not one applied batch');
  return outcome.outcomes;
}
