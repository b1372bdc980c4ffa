/**
 * The engine's files in memory: the parts of each segment in a map, the manifest in a variable.
 * Tests can delay or fail each step of a flush.
 */
import { createHash } from 'node:crypto';
import {
  applyEdit,
  EMPTY_MANIFEST,
  Memtable,
  mergeRuns,
  SegmentError,
  writeSegment,
  type ChecksummedBytes,
  type Manifest,
  type ManifestEdit,
  type ManifestState,
  type MergeResult,
  type MergeTask,
  type SegmentMetadata,
  type SegmentPart,
  PART_PAGE_BYTES,
  type SegmentOptions,
  type SegmentProperties,
  type SegmentSink,
  type SegmentSinks,
  type SegmentSource,
  type SegmentStore,
  type SharedMemtable,
} from '@kvstore/lsm';
import { ByteReader, ByteWriter } from '@kvstore/std';

/** Called before each step. It throws to fail the step, and waits to delay it. */
export type SegmentHook = (
  step: 'write' | 'merge' | 'remove' | 'open' | 'commit' | 'replace',
  id: number,
) => void | Promise<void>;

interface StoredSegment {
  readonly metadata: SegmentMetadata;
  readonly rows: ReadonlyMap<number, ChecksummedBytes>;
}

export class MemorySegmentStore implements SegmentStore {
  readonly encrypts = false;
  readonly #files = new Map<string, StoredSegment>();
  hook: SegmentHook = () => undefined;
  /** Number of blocks that were read. */
  blocksRead = 0;
  openSources = 0;
  /** Bytes read of indexes, filters and properties. */
  partBytesRead = 0;
  /** Number of calls of `skipPauses`. */
  hurries = 0;

  get files(): readonly string[] {
    return [...this.#files.keys()];
  }

  /** The rows of a file, for tests that damage them. */
  rows(file: string): Map<number, ChecksummedBytes> {
    return this.#files.get(file)?.rows as Map<number, ChecksummedBytes>;
  }

  /** All files as they are now. */
  copy(): ReadonlyMap<string, StoredSegment> {
    return new Map(this.#files);
  }

  /** Restores the files of `copy`, whatever has happened to them since. */
  putBack(copy: ReadonlyMap<string, StoredSegment>): void {
    for (const [file, stored] of copy) this.#files.set(file, stored);
  }

  /** As if the file was deleted from outside. */
  lose(file: string): void {
    this.#files.delete(file);
  }

  async remove(segments: readonly SegmentMetadata[]): Promise<void> {
    for (const { id, file } of segments) {
      await this.hook('remove', id);
      this.#files.delete(file);
    }
  }

  skipPauses(): void {
    this.hurries += 1;
  }

  /** Does nothing, because merges finish immediately. */
  abandonMerge(): void {}

  async write(
    memtable: SharedMemtable,
    options: SegmentOptions,
  ): Promise<readonly SegmentMetadata[]> {
    await this.hook('write', options.id);
    const files = new Files();
    return this.#keep(writeSegment(new Memtable(memtable), options, files), files);
  }

  /** Merges at once, so that a simulation is the same each time. */
  async merge(task: MergeTask): Promise<MergeResult> {
    await this.hook('merge', task.options.id);
    const runs = task.runs.map((run) => run.map(({ file }) => this.#source(file)));
    const worn = task.worn.map(({ file }) => this.#source(file));
    const files = new Files();
    const { properties, next } = mergeRuns(task, { runs, worn }, files);
    for (const source of [...runs.flat(), ...worn]) source.close();
    return { segments: this.#keep(properties, files), next };
  }

  async open({ id, file }: SegmentMetadata): Promise<SegmentSource> {
    await this.hook('open', id);
    return this.#source(file);
  }

  #keep(properties: readonly SegmentProperties[], files: Files): readonly SegmentMetadata[] {
    return properties.map((each, n) => this.#keepOne(each, (files.written[n] as Rows).rows));
  }

  #keepOne(properties: SegmentProperties, rows: StoredSegment['rows']): SegmentMetadata {
    const file = `${properties.id}.segment`;
    const bytes = fileOf(rows);
    const sha256 = createHash('sha256').update(bytes).digest('hex');
    const metadata = { ...properties, file, bytes: bytes.length, sha256 };
    this.#files.set(file, { metadata, rows });
    return metadata;
  }

  #source(file: string): SegmentSource {
    const stored = this.#files.get(file);
    if (stored === undefined) throw new SegmentError('SEGMENT_MISSING', file, 'is missing');
    let isClosed = false;
    const rows = (): StoredSegment['rows'] => {
      if (!isClosed && this.#files.get(file) === stored) return stored.rows;
      throw new SegmentError('SEGMENT_CLOSED', file, 'was read after it was closed or removed');
    };
    this.openSources += 1;
    return {
      block: (number, room) => {
        this.blocksRead += 1;
        const row = rows().get(number);
        const bytes = row && room?.(row.bytes.length);
        if (row === undefined || bytes === undefined) return row;
        bytes.set(row.bytes);
        return { ...row, bytes };
      },
      part: (part) => {
        this.partBytesRead += rows().get(part)?.bytes.length ?? 0;
        return rows().get(part);
      },
      partPage: (part, number) => {
        this.partBytesRead += PART_PAGE_BYTES;
        const start = number * PART_PAGE_BYTES;
        return rows()
          .get(part)
          ?.bytes.slice(start, start + PART_PAGE_BYTES);
      },
      close: () => {
        if (!isClosed) this.openSources -= 1;
        isClosed = true;
      },
    };
  }

  /** Adds a file that was written elsewhere. */
  add(metadata: SegmentMetadata, file: Uint8Array): void {
    const rows = new Map<number, ChecksummedBytes>();
    const reader = new ByteReader(file);
    while (reader.offset < file.length) {
      rows.set(reader.u32(), { checksum: reader.u32(), bytes: reader.bytes32() });
    }
    this.#files.set(metadata.file, { metadata, rows });
  }

  read({ file }: SegmentMetadata, offset: number, length: number): Promise<Uint8Array> {
    const stored = this.#files.get(file);
    if (stored === undefined) throw new SegmentError('SEGMENT_MISSING', file, 'is missing');
    return Promise.resolve(fileOf(stored.rows).slice(offset, offset + length));
  }

  /** A file that is gone is damage: nothing can remove it while this runs. */
  async verify(segments: readonly SegmentMetadata[]): Promise<void> {
    for (const { file, sha256 } of segments) {
      const rows = this.#files.get(file)?.rows;
      if (rows === undefined) throw new SegmentError('SEGMENT_CORRUPT', file, 'cannot be read');
      const found = createHash('sha256').update(fileOf(rows)).digest('hex');
      if (found !== sha256) throw new SegmentError('SEGMENT_CORRUPT', file, 'has another SHA-256');
    }
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

/** The segment, and the value file if there is one. */
class Files implements SegmentSinks {
  readonly segment = new Rows();
  readonly written = [this.segment];

  createValueWriter(): Rows {
    const rows = new Rows();
    this.written.push(rows);
    return rows;
  }
}

/** Blocks and parts by their numbers. */
class Rows implements SegmentSink {
  readonly rows = new Map<number, ChecksummedBytes>();

  addBlock(number: number, bytes: Uint8Array, checksum: number): void {
    this.rows.set(number, { bytes: bytes.slice(), checksum });
  }

  addPart(part: SegmentPart, bytes: Uint8Array, checksum: number): void {
    this.rows.set(part, { bytes, checksum });
  }
}

/** u32 number · u32 checksum · u32+bytes, for each row. */
function fileOf(rows: ReadonlyMap<number, ChecksummedBytes>): Uint8Array {
  const writer = new ByteWriter(4096);
  for (const [number, { bytes, checksum }] of rows) writer.u32(number).u32(checksum).bytes32(bytes);
  return writer.finish();
}

export class MemoryManifest implements Manifest {
  state: ManifestState = EMPTY_MANIFEST;
  hook: SegmentHook = () => undefined;
  commits = 0;

  async commit(edit: ManifestEdit): Promise<void> {
    await this.hook('commit', edit.added[0]?.id ?? 0);
    this.state = applyEdit(this.state, edit);
    this.commits += 1;
  }

  async replace(state: ManifestState): Promise<void> {
    await this.hook('replace', 0);
    this.state = state;
  }

  vacuum(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
