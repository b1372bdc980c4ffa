/**
 * For tests: a storage that writes a random history, with its log entries, backups at some
 * positions, and a simple model of what each revision has.
 */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { appendCommand, beginBatch, encodeEntryBody, type LogEntry } from '@kvstore/contract';
import { NodeDisk } from '@kvstore/disk';
import type { Keyring } from '@kvstore/encryption';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import type { LsmConfig, LsmStore } from '@kvstore/lsm';
import { Applier } from '@kvstore/replica';
import { openLsmStore, SegmentThread } from '@kvstore/sqlite';
import {
  type EncodableCommand,
  encodeCommand,
  FEATURE_LEVEL,
  HISTORY_AGE_MS_MIN,
  KEY_RULES,
  type Outcome,
  type PutCommand,
  StateMachine,
} from '@kvstore/state-machine';
import {
  assert,
  ByteWriter,
  crc32c,
  encodeUtf8,
  LOG_START,
  logIndex,
  logTimeMs,
  nextChain,
  type Revision,
  SeededRandom,
  term,
} from '@kvstore/std';
import { realClock, realTimers, rethrow } from '@kvstore/testing';
import type { LiveKey } from './live-keys.ts';
import { ScratchStore } from './scratch-store.ts';

export interface TestBackup {
  readonly manifest: Uint8Array;
  /** File contents by SHA-256. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly revision: number;
  readonly index: number;
  readonly logTime: number;
}

interface Kept {
  readonly put: Omit<PutCommand, 'lease' | 'digest'>;
  readonly expiresAt: number | undefined;
  readonly lease: number | undefined;
  readonly checksum: number | undefined;
}

interface Version {
  readonly revision: number;
  /** Namespace and key, in the order of a listing. */
  readonly id: string;
  readonly kept: Kept | undefined;
}

const NAMESPACES = ['a', 'a.b', 'z'];
const KEYS = 15;
const PIECE_BYTES = 20_000;
const START_MS = Date.UTC(2026, 11, 23);
const write = { principal: 'alice', idempotencyKey: undefined, digest: 0 } as const;

const folders: string[] = [];
/** Shared by all tests of a file: starting a thread takes longer than most stores exist. */
export let thread = new SegmentThread();

export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'kvstore-restore-'));
  folders.push(folder);
  return folder;
}

/** Must be called after all tests of a file. */
export async function cleanUp(): Promise<void> {
  await thread.close();
  // A new thread, for the next test file in this process.
  thread = new SegmentThread();
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
}

export class TestHistory {
  readonly entries: LogEntry[] = [];
  /** Revision and log time after each entry. */
  readonly positions: { readonly revision: number; readonly logTime: number }[] = [];
  readonly #random: SeededRandom;
  readonly #store: LsmStore;
  readonly #machine: StateMachine;
  readonly #applier: Applier;
  readonly #versions: Version[] = [];
  /** The expiry times of live leases, by lease id. */
  readonly #leases = new Map<number, { readonly namespace: string; readonly endsAt: number }>();
  #revision = 0;
  #now = START_MS;
  #session = 0;
  #batchNo = 0;

  private constructor(store: LsmStore, seed: number) {
    this.#random = new SeededRandom(seed);
    this.#store = store;
    this.#machine = new StateMachine(store, APPLY_FEATURES);
    this.#applier = new Applier(store, this.#machine);
  }

  static async begin(seed: number, keyring?: Keyring): Promise<TestHistory> {
    const root = temporaryFolder();
    const store = await openLsmStore({
      disk: new NodeDisk(root),
      root,
      directory: 'storage',
      label: 'cluster/g0/n1',
      timers: realTimers,
      clock: realClock,
      keys: KEY_RULES,
      keyring,
      // These limits are small, so that a backup has several files, including value files.
      config: { memtableBytes: 96 * 1024, levelZeroSegments: 3, valueThreshold: 500 },
      setsAside: false,
      thread,
      onFatal: rethrow,
    });
    const history = new TestHistory(store, seed);
    await history.#apply(undefined);
    const register = { kind: 'register-session', ttlMs: 1e12 } as const;
    const [registered] = await history.#apply([register]);
    assert(registered?.kind === 'session-registered', 'no session');
    history.#session = registered.session;
    await history.#apply([{ kind: 'raise-level', level: FEATURE_LEVEL, sessions: 'any' }]);
    return history;
  }

  get revision(): number {
    return this.#revision;
  }

  get leases(): number {
    return this.#leases.size;
  }

  close(): Promise<void> {
    return this.#store.close();
  }

  /** Writes entries with a few random commands each. */
  async write(entries: number): Promise<void> {
    for (let n = 0; n < entries; n++) {
      this.#now += [0, 1, 40, 900][this.#random.below(4)] as number;
      if (this.#random.below(10) === 0) await this.#upload();
      else await this.#several();
    }
  }

  /** Removes all keys and skips revisions, as a restore of everything does first. */
  async beginAnew(to: number): Promise<void> {
    const all = { from: new Uint8Array(0), to: undefined, notAfter: undefined };
    for (const namespace of NAMESPACES) {
      await this.#apply([{ kind: 'delete-range', ...write, namespace, ...all }]);
      const ids = new Set(this.#versions.map(({ id }) => id));
      const live = [...ids].filter((id) => id.startsWith(`${namespace}\0`) && this.#newest(id));
      if (live.length > 0) this.#revision += 1;
      for (const id of live) this.#versions.push({ revision: this.#revision, id, kept: undefined });
    }
    const command = { namespace: 'a', ...write, to: revisionOf(to) };
    await this.#apply([{ kind: 'advance-revision', ...command }]);
    this.#revision = to;
    expect(this.#machine.revision).toBe(to);
  }

  /** Skips revisions and ids but keeps the keys, as a failover or an import from etcd does. */
  async advance(to: number): Promise<void> {
    const action = { kind: 'advance', base: revisionOf(to) } as const;
    await this.#apply([{ kind: 'mirror-control', namespace: 'a', ...write, action }]);
    this.#revision = to;
    expect(this.#machine.revision).toBe(to);
  }

  /** Writes a deletion, and then drops all history before it. */
  async forget(): Promise<void> {
    const onKey = { ...write, namespace: 'a', key: encodeUtf8('last'), conditions: [] };
    const content = { value: new Uint8Array(1), contentType: '', tags: [], ttlMs: undefined };
    for (const command of [
      { kind: 'put', ...onKey, ...content },
      { kind: 'delete', ...onKey },
    ] as const) {
      const [outcome] = await this.#apply([command]);
      this.#note(command, outcome as Outcome);
    }
    this.#now += HISTORY_AGE_MS_MIN;
    await this.#apply([{ kind: 'keep-alive' }]);
    this.#now += HISTORY_AGE_MS_MIN;
    const at = revisionOf(this.#revision);
    await this.#apply([{ kind: 'compact', ...write, namespace: 'a', revision: at }]);
    expect(this.#machine.retained).toMatchObject({ revision: at, oldest: at });
  }

  /** Sets access rules. From then on, the store refuses writes that do not name the rules. */
  async rule(document: Uint8Array): Promise<void> {
    const command = {
      kind: 'set-access',
      namespace: 'a',
      ...write,
      replaces: 0,
      document,
    } as const;
    expect(await this.#apply([command])).toMatchObject([{ kind: 'access-set' }]);
  }

  /** Writes a log entry that changes no key. */
  async touch(): Promise<void> {
    await this.#apply([{ kind: 'keep-alive' }]);
  }

  async backup(): Promise<TestBackup> {
    await this.#store.flush();
    const held = this.#store.snapshot();
    const files = new Map<string, Uint8Array>();
    for (const [file, bytes] of held.files.entries()) {
      const content = await held.read(file, 0, bytes);
      files.set(createHash('sha256').update(content).digest('hex'), content);
    }
    const { manifest, position } = held;
    held.release();
    const { revision, logTime } = this.#machine;
    return { manifest, files, revision, index: position.index, logTime };
  }

  /** Yields the entries after the index `after`, like a log reader. */
  async *log(after = 0): AsyncGenerator<LogEntry, void> {
    yield* this.entries.slice(after);
  }

  /** The live keys without a lease at a revision, each as a line. */
  at(revision: number): string[] {
    return this.#liveAt(revision)
      .filter(({ lease }) => lease === undefined)
      .map(({ put, expiresAt, checksum }) => lineOf({ ...put, expiresAt, checksum }, put.value));
  }

  leasedAt(revision: number): number {
    return this.#liveAt(revision).filter(({ lease }) => lease !== undefined).length;
  }

  #liveAt(revision: number): Kept[] {
    const newest = new Map<string, Kept | undefined>();
    for (const version of this.#versions) {
      if (version.revision <= revision) newest.set(version.id, version.kept);
    }
    const sorted = [...newest].toSorted(([a], [b]) => (a < b ? -1 : 1));
    return sorted.flatMap(([, kept]) => kept ?? []);
  }

  async #several(): Promise<void> {
    const commands = Array.from({ length: 1 + this.#random.below(5) }, () => this.#command());
    const outcomes = await this.#apply(commands);
    for (const [n, outcome] of outcomes.entries())
      this.#note(commands[n] as EncodableCommand, outcome);
    expect(this.#machine.revision).toBe(this.#revision);
  }

  /** Writes a value in chunks. */
  async #upload(): Promise<void> {
    const { value, ...put } = this.#put();
    const { namespace, key } = put;
    const more = { namespace, ...write };
    const [begun] = await this.#apply([
      { kind: 'upload-begin', ...more, key, conditions: [], bytes: value.length },
    ]);
    assert(begun?.kind === 'upload', 'no upload');
    const { upload } = begun;
    const cut = 400;
    const count = Math.max(1, Math.ceil(value.length / cut));
    const whole = value.length === 0 ? encodeUtf8('-') : value;
    const chunks = Array.from({ length: count }, (_, n): EncodableCommand => {
      const bytes = whole.subarray(n * cut, (n + 1) * cut);
      return { kind: 'upload-chunk', ...more, upload, n, bytes };
    });
    const checksum = crc32c(whole);
    const last = { upload, count, bytes: whole.length };
    const command = { ...put, value: new Uint8Array(0), chunks: last, checksum };
    const outcomes = await this.#apply([...chunks, { ...command, kind: 'put-upload' }]);
    this.#note({ ...put, value: whole }, outcomes.at(-1) as Outcome, checksum);
    expect(this.#machine.revision).toBe(this.#revision);
  }

  #put(): PutCommand {
    const random = this.#random;
    const length = [0, 20, 200, 2_000][random.below(4)] as number;
    const lease = [...this.#leases].find(() => random.below(4) === 0);
    const ttlMs = [undefined, undefined, 60, 3_000, 90_000_000][random.below(5)];
    return {
      kind: 'put',
      ...write,
      namespace: lease?.[1].namespace ?? this.#namespace(),
      key: this.#key(),
      conditions: [],
      value: Uint8Array.from({ length }, () => random.below(256)),
      contentType: ['text/plain', '', 'ünusual/…'][random.below(3)] as string,
      tags: random.below(3) === 0 ? [{ name: 't', value: `${random.below(9)}` }] : [],
      ttlMs: lease === undefined ? ttlMs : undefined,
      ...(random.below(4) === 0 && { contentEncoding: 'gzip' }),
      ...(lease !== undefined && { lease: lease[0] }),
    };
  }

  #command(): EncodableCommand {
    const random = this.#random;
    const kind = random.below(20);
    const [namespace, key] = [this.#namespace(), this.#key()];
    if (kind < 4) return { kind: 'delete', ...write, namespace, key, conditions: [] };
    if (kind < 6) {
      const ttlMs = random.below(2) === 0 ? undefined : 2_000;
      return { kind: 'set-ttl', ...write, namespace, key, conditions: [], ttlMs };
    }
    if (kind === 6) return { kind: 'lease-grant', ...write, namespace, ttlMs: 4_000 };
    return this.#put();
  }

  #namespace(): string {
    return NAMESPACES[this.#random.below(NAMESPACES.length)] as string;
  }

  #key(): Uint8Array {
    return encodeUtf8(`k/${String(this.#random.below(KEYS)).padStart(2, '0')}`);
  }

  /** Updates the model with the outcome of a command. */
  #note(command: EncodableCommand, outcome: Outcome, checksum?: number): void {
    if (outcome.kind === 'leased' && command.kind === 'lease-grant') {
      const { namespace } = command;
      this.#leases.set(outcome.lease, { namespace, endsAt: outcome.expiresAt });
    }
    if (outcome.kind === 'deleted' && outcome.existed && command.kind === 'delete') {
      this.#add(idOf(command), undefined);
    }
    if (outcome.kind !== 'put') return;
    const { expiresAt } = outcome;
    if (command.kind === 'put') {
      const { lease, ...put } = command;
      this.#add(idOf(command), { put, expiresAt, lease, checksum });
    } else if (command.kind === 'set-ttl') {
      const before = this.#newest(idOf(command));
      assert(before !== undefined, 'a time to live of no key');
      this.#add(idOf(command), { ...before, expiresAt, lease: undefined });
    }
  }

  #newest(id: string): Kept | undefined {
    return this.#versions.findLast((version) => version.id === id)?.kept;
  }

  #add(id: string, kept: Kept | undefined): void {
    this.#revision += 1;
    this.#versions.push({ revision: this.#revision, id, kept });
  }

  /** Applies expiries to the model, which happens before the commands of an entry. */
  #expire(): void {
    const ids = [...new Set(this.#versions.map(({ id }) => id))].toSorted();
    for (const [lease, { endsAt }] of this.#leases) {
      if (endsAt > this.#now) continue;
      this.#leases.delete(lease);
      const keys = ids.filter((id) => this.#newest(id)?.lease === lease);
      if (keys.length > 0) this.#revision += 1;
      for (const id of keys) this.#versions.push({ revision: this.#revision, id, kept: undefined });
    }
    const endOf = (id: string): number => this.#newest(id)?.expiresAt ?? Infinity;
    const due = ids.filter((id) => endOf(id) <= this.#now);
    for (const id of due.toSorted((a, b) => endOf(a) - endOf(b))) this.#add(id, undefined);
  }

  /** Applies one entry with one batch. If `commands` is undefined, applies the entry that opens the term. */
  async #apply(commands: readonly EncodableCommand[] | undefined): Promise<readonly Outcome[]> {
    this.#expire();
    if (this.#store.stalled) await this.#store.whenWritable();
    const header = { stamp: logTimeMs(this.#now), epoch: 0 };
    const body = encodeEntryBody(header, commands === undefined ? [] : [this.#batch(commands)]);
    const last = this.entries.at(-1) ?? LOG_START;
    const index = logIndex(last.index + 1);
    const kind = commands === undefined ? 0 : 1;
    const chain = nextChain(last.chain, index, term(1), kind, body);
    const entry = { index, term: term(1), kind, chain, body } as const;
    const { result } = this.#applier.apply(entry);
    this.entries.push(entry);
    this.positions.push({ revision: result.revision, logTime: this.#now });
    const [outcome] = result.outcomes;
    return outcome?.kind === 'applied' ? outcome.outcomes : [];
  }

  #batch(commands: readonly EncodableCommand[]): Uint8Array {
    const writer = new ByteWriter();
    const batchNo = ++this.#batchNo;
    const header = { session: this.#session, batchNo, doneBelow: batchNo };
    beginBatch(writer, { ...header, commands: commands.length });
    for (const command of commands) appendCommand(writer, (to) => encodeCommand(to, command));
    return writer.finish();
  }
}

function idOf({
  namespace,
  key,
}: {
  readonly namespace: string;
  readonly key: Uint8Array;
}): string {
  return `${namespace}\0${Buffer.from(key).toString()}`;
}

function lineOf(
  key: Omit<
    LiveKey,
    'version' | 'createdAt' | 'updatedAt' | 'value' | 'bytes' | 'expiresAt' | 'contentEncoding'
  > & {
    readonly contentEncoding?: string | undefined;
    readonly expiresAt: number | undefined;
  },
  value: Uint8Array,
): string {
  const { contentType, contentEncoding, tags, expiresAt, checksum } = key;
  const attributes = { contentType, contentEncoding, tags, expiresAt, checksum };
  const content = `${value.length} ${createHash('sha256').update(value).digest('hex')}`;
  return `${idOf(key).replace('\0', '/')} ${JSON.stringify(attributes)} ${content}`;
}

/** Restored keys, in the form of `TestHistory.at`. */
export async function linesOf(keys: AsyncIterable<LiveKey>): Promise<string[]> {
  const lines: string[] = [];
  for await (const key of keys) {
    const value = await wholeOf(key.value);
    expect(value.length).toBe(key.bytes);
    lines.push(lineOf(key, value));
  }
  return lines;
}

export async function wholeOf(value: LiveKey['value']): Promise<Uint8Array> {
  if (value instanceof Uint8Array) return value;
  const chunks = await Array.fromAsync(value);
  return Buffer.concat(chunks);
}

export const revisionOf = (number: number): Revision => number as Revision;

export function openScratch(
  folder = temporaryFolder(),
  config: Partial<LsmConfig> = {},
): Promise<ScratchStore> {
  return ScratchStore.open({
    features: APPLY_FEATURES,
    folder,
    timers: realTimers,
    clock: realClock,
    thread,
    config,
  });
}

/** The bytes of a file in small pieces. */
export async function* read(
  { files }: TestBackup,
  sha256: string,
  from = 0,
): AsyncGenerator<Uint8Array, void> {
  const content = files.get(sha256);
  assert(content !== undefined, 'a file that the backup does not have');
  for (let at = from; at < content.length; at += PIECE_BYTES) {
    yield content.slice(at, at + PIECE_BYTES);
  }
}

export function take(scratch: ScratchStore, backup: TestBackup): Promise<void> {
  return scratch.installSnapshot(backup.manifest, (sha256, from) => read(backup, sha256, from));
}
