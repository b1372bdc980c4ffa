/**
 * The manifest, which lists the live segments: TypeORM over one SQLite database, `manifest.db`. The
 * database has one row for each segment, and a single state row (id 1) for the manifest as a whole.
 *
 * Invariants
 *   1. All access goes through one queue. A TypeORM data source has only one connection with this
 *      driver, and overlapping transactions would corrupt each other.
 *   2. When `commit` resolves, the whole edit is durable, with the format that it needs.
 *   3. The checksum in the state row covers every row, so damage is noticed at open.
 *   4. The segments' data keys are decrypted only after that checksum has passed, and before
 *      anything is changed. So a missing encryption key is never mistaken for damage.
 *
 * After a failed commit the connection is closed, and the next call reads the state again. That
 * state may include rows of the failed commit that reached the page cache but not the disk. So the
 * whole file is written again, with `VACUUM`, before the next change.
 */
import {
  applyEdit,
  EMPTY_MANIFEST,
  ManifestError,
  manifestFault,
  SEGMENT_FORMAT_VERSION,
  SegmentError,
  type Manifest,
  type ManifestEdit,
  type ManifestState,
  type SegmentMetadata,
} from '@kvstore/lsm';
import { isShortage } from '@kvstore/std';
import type { DataSource } from 'typeorm';
import { DataKeys } from './data-keys.ts';
import {
  isKnownFormat,
  MANIFEST_FILE,
  manifestFailure,
  openManifestSource,
} from './manifest-connection.ts';
import { changeFormat, requiredTableFormat, readTableFormat } from './manifest-format.ts';
import {
  manifestChecksum,
  dataKeyOf,
  segmentRow,
  manifestStateFromRows,
  stateRow,
} from './manifest-rows.ts';
import {
  ENTITIES,
  MANIFEST_FORMAT_VERSION,
  type SegmentRow,
  type StateRow,
} from './manifest-schema.ts';

export interface ManifestOptions {
  /** The absolute path. */
  readonly path: string;
  /** Names the cluster, group and node. A manifest with another label is refused. */
  readonly label: string;
  /**
   * Whether the directory has segment files. If it does and the manifest is empty, the manifest was
   * lost.
   */
  readonly hasSegments: boolean;
  /** The encryption keys. Without them, a manifest with encrypted segments is refused. */
  readonly keys?: DataKeys;
  /**
   * Waits while the data directory is missing. A commit that fails for that reason must not stop
   * the process, whose memory may hold the last copy of the data.
   */
  readonly untilInPlace?: () => Promise<unknown>;
}

type Options = Required<ManifestOptions>;

export class SqliteManifest implements Manifest {
  readonly #options: Options;
  #dataSource: DataSource | undefined;
  #state: ManifestState;
  /** Whether the last write failed. The state that is read may then be only in the page cache. */
  #mayBeUnsynced = false;
  #queueTail: Promise<unknown> = Promise.resolve();

  private constructor(options: Options, dataSource: DataSource, state: ManifestState) {
    this.#options = options;
    this.#dataSource = dataSource;
    this.#state = state;
  }

  /**
   * Opens or creates the manifest. Rejects with `ManifestError`, with `DiskError` if it cannot be
   * accessed, or with `KeyUnavailableError`.
   */
  static async open(given: ManifestOptions): Promise<SqliteManifest> {
    const options = { keys: new DataKeys(), untilInPlace: () => Promise.resolve(), ...given };
    const { source: dataSource, state } = await openChecked(options);
    return new SqliteManifest(options, dataSource, state);
  }

  /** The state after the last successful write, or as read again after a failed one. */
  get state(): ManifestState {
    return this.#state;
  }

  commit(edit: ManifestEdit): Promise<void> {
    return this.#enqueue(async () => {
      const dataSource = await this.#ensureConnected();
      const nextState = applyEdit(this.#state, edit);
      // Also delete the rows of the added segments before inserting them. This may be the retry of
      // a commit that reported a failure but was written.
      const removed = [...edit.removed, ...edit.added.map(({ id }) => id)];
      await this.#write(dataSource, nextState, { removed, added: edit.added });
    });
  }

  replace(state: ManifestState): Promise<void> {
    return this.#enqueue(async () => {
      const dataSource = await this.#ensureConnected();
      await this.#write(dataSource, state, { removed: 'all', added: state.segments });
    });
  }

  vacuum(): Promise<void> {
    return this.#enqueue(async () => {
      const dataSource = await this.#ensureConnected();
      await this.#writeOrDisconnect(dataSource, () => dataSource.query('VACUUM'));
    });
  }

  close(): Promise<void> {
    return this.#enqueue(async () => {
      await this.#dataSource?.destroy();
      this.#dataSource = undefined;
    });
  }

  async #write(
    dataSource: DataSource,
    nextState: ManifestState,
    change: SegmentChange,
  ): Promise<void> {
    await this.#writeOrDisconnect(dataSource, () =>
      writeState(dataSource, this.#options, nextState, change),
    );
    this.#state = nextState;
  }

  async #writeOrDisconnect(dataSource: DataSource, step: () => Promise<unknown>): Promise<void> {
    try {
      await step();
    } catch (error) {
      this.#dataSource = undefined;
      this.#mayBeUnsynced = true;
      await dataSource.destroy().catch(() => undefined);
      const failure = manifestFailure(error, this.#options.path);
      if (isShortage(failure)) throw failure;
      await this.#options.untilInPlace().catch(() => undefined);
      throw new ManifestError('COMMIT_FAILED', MANIFEST_FILE, 'a commit failed', error);
    }
  }

  async #ensureConnected(): Promise<DataSource> {
    if (this.#dataSource === undefined) {
      const { source: dataSource, state } = await openChecked(this.#options);
      this.#dataSource = dataSource;
      this.#state = state;
    }
    const dataSource = this.#dataSource;
    if (this.#mayBeUnsynced) {
      // Force the whole file to disk again. Rewriting the rows would not do that, because SQLite
      // skips pages whose bytes are unchanged.
      await this.#writeOrDisconnect(dataSource, () => dataSource.query('VACUUM'));
      this.#mayBeUnsynced = false;
    }
    return dataSource;
  }

  #enqueue<Result>(step: () => Promise<Result>): Promise<Result> {
    const result = this.#queueTail.then(step);
    this.#queueTail = result.catch(() => undefined);
    return result;
  }
}

interface SegmentChange {
  /** The ids of the removed segments. */
  readonly removed: readonly number[] | 'all';
  readonly added: readonly SegmentMetadata[];
}

async function openChecked(
  options: Options,
): Promise<{ readonly source: DataSource; readonly state: ManifestState }> {
  const dataSource = await openManifestSource(options.path);
  const { path, keys: dataKeys } = options;
  const throwClassified = (error: unknown): never => {
    throw manifestFailure(error, path);
  };
  try {
    const rows = await readRows(dataSource, options).catch(throwClassified);
    if (rows === undefined) return { source: dataSource, state: EMPTY_MANIFEST };
    // Keyring errors are not classified as manifest failures, because they say nothing about this
    // file.
    await dataKeys.unwrapKeysOf(
      rows.segments.map((row) => ({ ...dataKeyOf(row), bytes: row.bytes })),
    );
    return { source: dataSource, state: checkedState(rows, options) };
  } catch (error) {
    await dataSource.destroy().catch(() => undefined);
    throw error;
  }
}

interface Rows {
  readonly row: StateRow;
  readonly segments: readonly SegmentRow[];
}

/**
 * Reads and verifies all rows. If the manifest is new, writes the empty state instead, and returns
 * undefined.
 */
async function readRows(dataSource: DataSource, options: Options): Promise<Rows | undefined> {
  const { label, hasSegments, keys: dataKeys } = options;
  // Rows of unencrypted segments contain user keys in plain text. With encryption on, overwrite
  // deleted rows, so that those user keys do not remain in the file's free space.
  if (dataKeys.encrypts) await dataSource.query('PRAGMA secure_delete = ON');
  const entities = ENTITIES[await readTableFormat(dataSource)];
  const row = await dataSource.getRepository(entities.state).findOneBy({ id: 1 });
  const segments = await dataSource.getRepository(entities.segment).find();
  if (row === null) {
    if (hasSegments || segments.length > 0) {
      const detail = 'there are segment files, but the manifest that listed them is gone';
      throw new ManifestError('MANIFEST_MISSING', MANIFEST_FILE, detail);
    }
    await writeState(dataSource, options, EMPTY_MANIFEST, { removed: [], added: [] });
    return undefined;
  }
  if (row.checksum !== manifestChecksum(row, segments)) {
    throw new ManifestError('MANIFEST_CORRUPT', MANIFEST_FILE, 'its rows fail their checksum');
  }
  if (!isKnownFormat(row.formatVersion)) {
    const detail = `format version ${row.formatVersion} is not ${MANIFEST_FORMAT_VERSION}`;
    throw new ManifestError('UNKNOWN_FORMAT', MANIFEST_FILE, detail);
  }
  if (row.label !== label) {
    const detail = `belongs to "${row.label}", not to "${label}"`;
    throw new ManifestError('WRONG_LABEL', MANIFEST_FILE, detail);
  }
  const newer = segments.find(({ formatVersion }) => formatVersion > SEGMENT_FORMAT_VERSION);
  if (newer !== undefined) {
    const detail = `format version ${newer.formatVersion} is newer than ${SEGMENT_FORMAT_VERSION}`;
    throw new SegmentError('UNKNOWN_FORMAT', newer.file, detail);
  }
  return { row, segments };
}

function checkedState({ row, segments }: Rows, { path, keys: dataKeys }: Options): ManifestState {
  try {
    const state = manifestStateFromRows(row, segments, dataKeys);
    const fault = manifestFault(state);
    if (fault !== undefined) throw new ManifestError('MANIFEST_CORRUPT', MANIFEST_FILE, fault);
    return state;
  } catch (error) {
    throw manifestFailure(error, path);
  }
}

async function writeState(
  dataSource: DataSource,
  { label, keys: dataKeys }: Options,
  state: ManifestState,
  { removed, added }: SegmentChange,
): Promise<void> {
  const format = requiredTableFormat(state);
  const entities = ENTITIES[format];
  await dataSource.transaction(async (manager) => {
    await changeFormat(manager, format);
    if (removed === 'all') {
      await manager.createQueryBuilder().delete().from(entities.segment).execute();
    } else if (removed.length > 0) await manager.delete(entities.segment, [...removed]);
    for (const segment of added) {
      await manager.insert(entities.segment, segmentRow(segment, label, format, dataKeys));
    }
    await manager.upsert(entities.state, stateRow(label, state, dataKeys), ['id']);
  });
}
