/** For tests: engines on real directories, their expected content, and a disk that loses power. */
import { mkdtempSync, rmSync } from 'node:fs';
import { link, open, rename, rm, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import type { Keyring } from '@kvstore/encryption';
import {
  Compression,
  type KeyRules,
  type LsmConfig,
  type LsmStore,
  type SegmentFormat,
  type SegmentOptions,
  type SharedMemtable,
} from '@kvstore/lsm';
import { DiskError, encodeUtf8, type Disk, type DiskFile, type Random } from '@kvstore/std';
import {
  FaultyDisk,
  ManualTimers,
  positionAt,
  UNLEVELED_KEYS,
  type DiskOperation,
} from '@kvstore/testing';
import { openLsmStore } from './open-lsm-store.ts';
import type { BuiltSegment } from './segment-files.ts';
import { SegmentThread } from './segment-thread.ts';

export const DIRECTORY = 'g0/storage';
export const LABEL = 'cluster/g0/n1';

const roots: string[] = [];

/**
 * Shared by all tests: they open dozens of stores, and starting a thread takes longer than most of
 * them exist.
 */
let thread = new SegmentThread();

/** Writes all segments in one format, whatever the engine asks for. */
export class ThreadOfFormat extends SegmentThread {
  readonly #formatVersion: SegmentFormat;

  constructor(formatVersion: SegmentFormat) {
    super();
    this.#formatVersion = formatVersion;
  }

  override build(
    memtable: SharedMemtable,
    options: SegmentOptions,
  ): Promise<readonly BuiltSegment[]> {
    const formatVersion = this.#formatVersion;
    return super.build(memtable, { ...options, formatVersion, compression: Compression.none });
  }
}

/** A new directory, which `cleanUp` removes. */
export function temporaryRoot(): string {
  const root = mkdtempSync(join(tmpdir(), 'kvstore-sqlite-'));
  roots.push(root);
  return root;
}

/** Must be called after all tests of a file. */
export async function cleanUp(): Promise<void> {
  await thread.close();
  // A new thread, for the next test file in this process.
  thread = new SegmentThread();
  for (const root of roots.splice(0)) rmSync(root, { recursive: true, force: true });
}

export interface OpenOptions {
  readonly disk?: Disk;
  readonly label?: string;
  readonly setsAside?: boolean;
  readonly config?: Partial<LsmConfig>;
  readonly keys?: KeyRules;
  readonly keyring?: Keyring | undefined;
  readonly thread?: SegmentThread;
  readonly timers?: ManualTimers;
  readonly onFatal?: (error: Error) => void;
}

export function openEngine(root: string, options: OpenOptions = {}): Promise<LsmStore> {
  return openLsmStore({
    disk: options.disk ?? new NodeDisk(root),
    root,
    directory: DIRECTORY,
    label: options.label ?? LABEL,
    timers: options.timers ?? new ManualTimers(),
    clock: { wallMs: () => Date.UTC(2026, 0, 2, 3, 4, 5, 678) },
    setsAside: options.setsAside ?? false,
    keys: options.keys ?? UNLEVELED_KEYS,
    keyring: options.keyring,
    config: options.config ?? {},
    thread: options.thread ?? thread,
    onFatal:
      options.onFatal ??
      ((error) => {
        throw error;
      }),
  });
}

/**
 * Each entry writes its own key, overwrites a shared one, and deletes the key of the entry before.
 */
export function writeEntry(engine: LsmStore): void {
  const index = engine.applied.index + 1;
  engine.put(encodeUtf8(`own/${String(index).padStart(6, '0')}`), encodeUtf8(`entry ${index}`));
  engine.put(encodeUtf8('shared'), encodeUtf8(String(index)));
  if (index > 1) engine.delete(encodeUtf8(`own/${String(index - 1).padStart(6, '0')}`));
  engine.endEntry(positionAt(index), 100);
}

/** The expected content after entry `index`, as text. */
export function expectedAfter(index: number): string[] {
  if (index === 0) return [];
  return [`own/${String(index).padStart(6, '0')}=entry ${index}`, `shared=${index}`];
}

export function contents(engine: LsmStore): string[] {
  return Array.from(engine.scan({ from: new Uint8Array(0) }), ({ key, value }) =>
    [key, value].map((part) => Buffer.from(part).toString()).join('='),
  );
}

/**
 * What a power cut does to writes and names that were not synced. With 'torn', each is kept or lost
 * independently.
 */
export type Fate = 'kept' | 'lost' | 'torn';
export const FATES: readonly Fate[] = ['kept', 'lost', 'torn'];

const PAGE = 4_096;

interface ChangedName {
  /** The directory whose sync makes the change durable. */
  readonly directory: string;
  readonly undo: () => Promise<void>;
}

/**
 * A disk over a real directory that loses power before its k-th operation. Every later operation
 * fails. `cut` then decides about the unsynced writes and names.
 */
export class PowerCutDisk {
  readonly disk: FaultyDisk;
  readonly #root: string;
  /** Unsynced files, with the offset from which on they are unsynced. */
  readonly #dirty = new Map<string, number>();
  #names: ChangedName[] = [];
  #countdown = Number.POSITIVE_INFINITY;
  #tell: (error: Error) => void = () => undefined;
  /** Rejects when the power fails. */
  readonly failure = new Promise<never>((_, reject) => (this.#tell = reject));
  off = false;

  constructor(root: string) {
    this.#root = root;
    this.failure.catch(() => undefined);
    const files = new NamesNoted(root, this.#dirty, (name) => void this.#names.push(name));
    this.disk = new FaultyDisk(files, (operation) => this.#before(operation));
  }

  /** The power fails after this number of further operations. */
  cutAfter(operations: number): void {
    this.#countdown = operations;
  }

  async cut(random: Random, fate: Fate = 'torn'): Promise<void> {
    this.off = true;
    const isLost = (): boolean => fate === 'lost' || (fate === 'torn' && random.below(2) === 0);
    for (const [path, synced] of this.#dirty) {
      if (isLost()) await truncate(join(this.#root, path), synced);
      else if (fate === 'torn') await this.#tear(path, synced, random);
    }
    for (const { undo } of this.#names.toReversed()) if (isLost()) await undo();
  }

  /** Loses a random unsynced page, or the end of the file. */
  async #tear(path: string, synced: number, random: Random): Promise<void> {
    const file = await open(join(this.#root, path), 'r+');
    const { size } = await file.stat();
    const at = synced + random.below(Math.max(1, size - synced));
    if (random.below(2) === 0) await file.truncate(at);
    else await file.write(new Uint8Array(Math.min(PAGE, size - at)), 0, undefined, at);
    await file.close();
  }

  #before({ kind, path, offset }: DiskOperation): void {
    if (this.off || this.#countdown <= 0) {
      this.off = true;
      const error = new DiskError('NOT_WRITABLE', `no power: ${kind} ${path}`);
      this.#tell(error);
      throw error;
    }
    this.#countdown -= 1;
    if (kind === 'write' && !this.#dirty.has(path)) this.#dirty.set(path, offset);
    if (kind === 'sync') this.#dirty.delete(path);
    if (kind === 'syncDirectory') {
      this.#names = this.#names.filter(({ directory }) => directory !== path);
    }
  }
}

/** A disk that records how to undo each change to a file name. */
class NamesNoted extends NodeDisk {
  readonly #root: string;
  readonly #dirty: Map<string, number>;
  readonly #note: (name: ChangedName) => void;
  #unlinked = 0;
  #trash: string | undefined;

  constructor(root: string, dirty: Map<string, number>, note: (name: ChangedName) => void) {
    super(root);
    this.#root = root;
    this.#dirty = dirty;
    this.#note = note;
  }

  override async create(path: string): Promise<DiskFile> {
    const file = await super.create(path);
    const undo = (): Promise<void> => rm(join(this.#root, path), { force: true });
    this.#note({ directory: dirname(path), undo });
    return file;
  }

  override async rename(from: string, to: string): Promise<void> {
    await super.rename(from, to);
    const synced = this.#dirty.get(from);
    this.#dirty.delete(from);
    if (synced !== undefined) this.#dirty.set(to, synced);
    const undo = (): Promise<void> => rename(join(this.#root, to), join(this.#root, from));
    this.#note({ directory: dirname(to), undo });
  }

  override async unlink(path: string): Promise<void> {
    this.#trash ??= temporaryRoot();
    const kept = join(this.#trash, String(this.#unlinked++));
    await link(join(this.#root, path), kept).catch(() => undefined);
    await super.unlink(path);
    this.#dirty.delete(path);
    this.#note({
      directory: dirname(path),
      // If the name is in use again, the old file is not restored.
      undo: () => link(kept, join(this.#root, path)).catch(() => undefined),
    });
  }
}
