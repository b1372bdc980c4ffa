/**
 * Migrates the manifest's tables up or down between formats, within the transaction that writes the
 * new state. Format 2 is that of the first release, format 3 adds LSM levels, and format 4 adds the
 * data keys of encrypted segments.
 */
import type { ManifestState } from '@kvstore/lsm';
import { assert } from '@kvstore/std';
import type { DataSource, EntityManager } from 'typeorm';
import {
  DataKeysInManifest1766800000000,
  LevelsInManifest1766500000000,
  type TableFormat,
} from './manifest-schema.ts';

const STEPS = [
  { to: 3, timestamp: 1_766_500_000_000, migration: new LevelsInManifest1766500000000() },
  { to: 4, timestamp: 1_766_800_000_000, migration: new DataKeysInManifest1766800000000() },
] as const;

/**
 * Returns the format of the tables, which is at least 2. Tables of the older format 1 were already
 * migrated when the file was opened.
 */
export async function readTableFormat(source: DataSource | EntityManager): Promise<TableFormat> {
  const rows: readonly { readonly user_version: number }[] =
    await source.query('PRAGMA user_version');
  return STEPS.find(({ to }) => to === rows[0]?.user_version)?.to ?? 2;
}

/** The oldest format that can hold the state. */
export function requiredTableFormat({ format, segments }: ManifestState): TableFormat {
  return segments.some(({ dataKey }) => dataKey !== undefined) ? 4 : format;
}

/**
 * Runs and records migrations as TypeORM would, but inside the caller's transaction. So a crash
 * leaves the old format with the old state, or the new one with the new state.
 */
export async function changeFormat(manager: EntityManager, format: TableFormat): Promise<void> {
  const { queryRunner: runner } = manager;
  assert(runner !== undefined, 'the format must be changed within a transaction');
  const currentFormat = await readTableFormat(manager);
  // To upgrade, run the steps above `currentFormat`, up to and including `format`.
  for (const { to, timestamp, migration } of STEPS) {
    const mustApply = currentFormat < to && to <= format;
    if (!mustApply) continue;
    await migration.up(runner);
    const insert = 'INSERT INTO migrations (timestamp, name) VALUES (?, ?)';
    await manager.query(insert, [timestamp, migration.name]);
  }
  // To downgrade, undo the applied steps above `format`, newest first.
  for (const { to, migration } of STEPS.toReversed()) {
    const mustUndo = format < to && to <= currentFormat;
    if (!mustUndo) continue;
    await migration.down(runner);
    await manager.query('DELETE FROM migrations WHERE name = ?', [migration.name]);
  }
}
