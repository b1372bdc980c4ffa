/**
 * The tables of the manifest for TypeORM: one row per live segment, and one row of state. Only
 * migrations change the schema. `user_version` tells a release whether it can read the file.
 *
 * Older releases should be able to read the file for as long as possible. So opening it migrates
 * only to format 2, which the first release can read. Later migrations wait until they are needed
 * (see `manifest-format.ts`):
 *   - Format 3, `LevelsInManifest`: in the first commit that needs this format.
 *   - Format 4, `DataKeysInManifest`: in the commit that lists the first encrypted segment.
 */
import type { ManifestFormat } from '@kvstore/lsm';
import { EntitySchema, type MigrationInterface, type QueryRunner } from 'typeorm';

/** Format 4 is format 3 plus encrypted segments. */
export type TableFormat = ManifestFormat | 4;

/** The newest format that this build can read. */
export const MANIFEST_FORMAT_VERSION = 4;
/** Format 1 had no segment labels. `AddSegmentLabels` adds them. */
export const MANIFEST_FORMAT_VERSION_MIN = 1;

export interface SegmentRow {
  readonly id: number;
  readonly file: string;
  readonly level: number;
  readonly formatVersion: number;
  readonly compression: number;
  readonly positionIndex: number;
  readonly positionTerm: number;
  readonly positionChain: number;
  readonly entries: number;
  readonly tombstones: number;
  readonly blocks: number;
  /**
   * For an encrypted segment, this holds the first and last key encrypted together, and `lastKey`
   * is empty.
   */
  readonly firstKey: Buffer;
  readonly lastKey: Buffer;
  readonly bytes: number;
  readonly sha256: string;
  /** The label (cluster, group and node) of the storage that wrote the segment. Empty means this storage. */
  readonly label: string;
  /** This field and the next three exist from format 3 on. */
  readonly historyBytes?: number;
  readonly rawBytes?: number;
  readonly newestRevision?: number;
  /**
   * The files that hold the segment's large values, as in `12:4096 13:70000`. Each item is a file's
   * id and the number of its bytes that the segment uses.
   */
  readonly valueFiles?: string;
  /** In format 4: the wrapped data key in base64. Empty if the file is plain text. */
  readonly dataKey?: string;
}

export interface StateRow {
  /** Always 1. */
  readonly id: number;
  readonly formatVersion: number;
  readonly label: string;
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  readonly appliedChain: number;
  /** Compactions may have dropped history below this revision. Exists from format 3 on. */
  readonly historyFrom?: number;
  /** SHA-256 over this row and all segment rows, because SQLite has no checksums. */
  readonly checksum: string;
}

const integer = (name: string) => ({ type: 'integer', name }) as const;
const text = (name: string) => ({ type: 'text', name }) as const;
const blob = (name: string) => ({ type: 'blob', name }) as const;

const SEGMENT_COLUMNS = {
  id: { type: 'integer', primary: true },
  file: { ...text('file'), unique: true },
  level: integer('level'),
  formatVersion: integer('format_version'),
  compression: integer('compression'),
  positionIndex: integer('position_index'),
  positionTerm: integer('position_term'),
  positionChain: integer('position_chain'),
  entries: integer('entries'),
  tombstones: integer('tombstones'),
  blocks: integer('blocks'),
  firstKey: blob('first_key'),
  lastKey: blob('last_key'),
  bytes: integer('bytes'),
  sha256: text('sha256'),
  label: text('label'),
} as const;

const STATE_COLUMNS = {
  id: { type: 'integer', primary: true },
  formatVersion: integer('format_version'),
  label: text('label'),
  appliedIndex: integer('applied_index'),
  appliedTerm: integer('applied_term'),
  appliedChain: integer('applied_chain'),
  checksum: text('checksum'),
} as const;

const SEGMENT_COLUMNS_SINCE_FORMAT_3 = {
  historyBytes: integer('history_bytes'),
  rawBytes: integer('raw_bytes'),
  newestRevision: integer('newest_revision'),
  valueFiles: text('value_files'),
} as const;

const STATE_SINCE_FORMAT_3 = new EntitySchema<StateRow>({
  name: 'state3',
  tableName: 'state',
  columns: { ...STATE_COLUMNS, historyFrom: integer('history_from') },
});

export interface ManifestEntities {
  readonly segment: EntitySchema<SegmentRow>;
  readonly state: EntitySchema<StateRow>;
}

/** The same two tables, with the columns that each format has. */
export const ENTITIES: Readonly<Record<TableFormat, ManifestEntities>> = {
  2: {
    segment: new EntitySchema({ name: 'segment', columns: SEGMENT_COLUMNS }),
    state: new EntitySchema({ name: 'state', columns: STATE_COLUMNS }),
  },
  3: {
    segment: new EntitySchema({
      name: 'segment3',
      tableName: 'segment',
      columns: { ...SEGMENT_COLUMNS, ...SEGMENT_COLUMNS_SINCE_FORMAT_3 },
    }),
    state: STATE_SINCE_FORMAT_3,
  },
  4: {
    segment: new EntitySchema({
      name: 'segment4',
      tableName: 'segment',
      columns: { ...SEGMENT_COLUMNS, ...SEGMENT_COLUMNS_SINCE_FORMAT_3, dataKey: text('data_key') },
    }),
    state: STATE_SINCE_FORMAT_3,
  },
};

export class CreateManifest1764000000000 implements MigrationInterface {
  readonly name = 'CreateManifest1764000000000';

  async up(runner: QueryRunner): Promise<void> {
    await runner.query(`
      CREATE TABLE segment (
        id INTEGER PRIMARY KEY CHECK (id > 0), file TEXT NOT NULL UNIQUE, level INTEGER NOT NULL,
        format_version INTEGER NOT NULL, compression INTEGER NOT NULL,
        position_index INTEGER NOT NULL, position_term INTEGER NOT NULL,
        position_chain INTEGER NOT NULL, entries INTEGER NOT NULL, tombstones INTEGER NOT NULL,
        blocks INTEGER NOT NULL, first_key BLOB NOT NULL, last_key BLOB NOT NULL,
        bytes INTEGER NOT NULL, sha256 TEXT NOT NULL
      ) STRICT`);
    await runner.query(`
      CREATE TABLE state (
        id INTEGER PRIMARY KEY CHECK (id = 1), format_version INTEGER NOT NULL,
        label TEXT NOT NULL, applied_index INTEGER NOT NULL, applied_term INTEGER NOT NULL,
        applied_chain INTEGER NOT NULL, checksum TEXT NOT NULL
      ) STRICT`);
    await runner.query('PRAGMA user_version = 1');
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('DROP TABLE segment');
    await runner.query('DROP TABLE state');
  }
}

export class AddSegmentLabels1764100000000 implements MigrationInterface {
  readonly name = 'AddSegmentLabels1764100000000';

  async up(runner: QueryRunner): Promise<void> {
    await runner.query("ALTER TABLE segment ADD COLUMN label TEXT NOT NULL DEFAULT ''");
    await runner.query('PRAGMA user_version = 2');
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('ALTER TABLE segment DROP COLUMN label');
  }
}

export class LevelsInManifest1766500000000 implements MigrationInterface {
  readonly name = 'LevelsInManifest1766500000000';

  async up(runner: QueryRunner): Promise<void> {
    await runner.query('ALTER TABLE segment ADD COLUMN history_bytes INTEGER NOT NULL DEFAULT 0');
    await runner.query('ALTER TABLE segment ADD COLUMN raw_bytes INTEGER NOT NULL DEFAULT 0');
    await runner.query('ALTER TABLE segment ADD COLUMN newest_revision INTEGER NOT NULL DEFAULT 0');
    await runner.query("ALTER TABLE segment ADD COLUMN value_files TEXT NOT NULL DEFAULT ''");
    await runner.query('ALTER TABLE state ADD COLUMN history_from INTEGER NOT NULL DEFAULT 0');
    await runner.query('PRAGMA user_version = 3');
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('ALTER TABLE segment DROP COLUMN history_bytes');
    await runner.query('ALTER TABLE segment DROP COLUMN raw_bytes');
    await runner.query('ALTER TABLE segment DROP COLUMN newest_revision');
    await runner.query('ALTER TABLE segment DROP COLUMN value_files');
    await runner.query('ALTER TABLE state DROP COLUMN history_from');
    await runner.query('PRAGMA user_version = 2');
  }
}

export class DataKeysInManifest1766800000000 implements MigrationInterface {
  readonly name = 'DataKeysInManifest1766800000000';

  async up(runner: QueryRunner): Promise<void> {
    await runner.query("ALTER TABLE segment ADD COLUMN data_key TEXT NOT NULL DEFAULT ''");
    await runner.query('PRAGMA user_version = 4');
  }

  async down(runner: QueryRunner): Promise<void> {
    await runner.query('ALTER TABLE segment DROP COLUMN data_key');
    await runner.query('PRAGMA user_version = 3');
  }
}
