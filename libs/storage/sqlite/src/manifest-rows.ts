/**
 * Converts between the manifest's rows (one for the state, and one for each segment) and the
 * engine's values, and computes the checksum over all rows.
 *
 * The tables have format 2, 3 or 4. Format 3 adds the columns for history and value files. Format 4
 * adds the segments' encryption keys (data keys), and appears to the engine as format 3.
 *
 * The columns `firstKey` and `lastKey` hold the bounds of a segment's key range. For an encrypted
 * segment, `firstKey` holds both bounds encrypted together, and `lastKey` is empty.
 */
import { createHash } from 'node:crypto';
import {
  compressionOf,
  inManifestOrder,
  type ManifestState,
  type SegmentMetadata,
  type ValueFileUsage,
} from '@kvstore/lsm';
import { chain, logIndex, term, type LogPosition } from '@kvstore/std';
import type { DataKeys } from './data-keys.ts';
import { requiredTableFormat } from './manifest-format.ts';
import type { SegmentRow, StateRow, TableFormat } from './manifest-schema.ts';

/**
 * `label` names the cluster, group and node of this store. The row stores a segment's label only if
 * it differs, which means that another storage wrote the segment.
 */
export function segmentRow(
  segment: SegmentMetadata,
  label: string,
  format: TableFormat,
  dataKeys: DataKeys,
): SegmentRow {
  const { historyBytes, newestRevision, rawBytes, values, dataKey } = segment;
  return {
    id: segment.id,
    file: segment.file,
    level: segment.level,
    formatVersion: segment.formatVersion,
    compression: segment.compression,
    positionIndex: segment.position.index,
    positionTerm: segment.position.term,
    positionChain: segment.position.chain,
    entries: segment.entries,
    tombstones: segment.tombstones,
    blocks: segment.blocks,
    firstKey: Buffer.from(dataKey ? dataKeys.encryptBounds(segment, dataKey) : segment.firstKey),
    lastKey: dataKey ? Buffer.alloc(0) : Buffer.from(segment.lastKey),
    bytes: segment.bytes,
    sha256: segment.sha256,
    label: segment.label === label ? '' : segment.label,
    ...(format >= 3 && {
      historyBytes,
      newestRevision,
      rawBytes,
      valueFiles: formatValueFiles(values),
    }),
    ...(format === 4 && { dataKey: dataKey ? Buffer.from(dataKey).toString('base64') : '' }),
  };
}

/** Returns the row's data key as a metadata field, or an empty object if the segment is not encrypted. */
export function dataKeyOf({ dataKey }: SegmentRow): Pick<SegmentMetadata, 'dataKey'> {
  return dataKey ? { dataKey: new Uint8Array(Buffer.from(dataKey, 'base64')) } : {};
}

function segmentFromRow(row: SegmentRow, label: string, dataKeys: DataKeys): SegmentMetadata {
  const { dataKey } = dataKeyOf(row);
  const bounds = dataKey
    ? { dataKey, ...dataKeys.decryptBounds(row.firstKey, dataKey, row.sha256) }
    : { firstKey: new Uint8Array(row.firstKey), lastKey: new Uint8Array(row.lastKey) };
  return {
    id: row.id,
    file: row.file,
    level: row.level,
    formatVersion: row.formatVersion,
    compression: compressionOf(row.compression, row.formatVersion),
    label: row.label === '' ? label : row.label,
    position: positionOf(row.positionIndex, row.positionTerm, row.positionChain),
    entries: row.entries,
    tombstones: row.tombstones,
    blocks: row.blocks,
    ...bounds,
    bytes: row.bytes,
    sha256: row.sha256,
    historyBytes: row.historyBytes ?? 0,
    rawBytes: row.rawBytes ?? 0,
    newestRevision: row.newestRevision ?? 0,
    values: parseValueFiles(row.valueFiles ?? ''),
  };
}

/**
 * Lists the value files (the files of large values) that a segment refers to, each as its id and
 * the number of bytes referred to: `12:4096 13:70000`.
 */
function formatValueFiles(usages: readonly ValueFileUsage[]): string {
  return usages.map(({ file, bytes }) => `${file}:${bytes}`).join(' ');
}

function parseValueFiles(text: string): readonly ValueFileUsage[] {
  if (text === '') return [];
  return text.split(' ').map((usage) => {
    const [file, bytes] = usage.split(':').map(Number) as [number, number];
    return { file, bytes };
  });
}

export function stateRow(label: string, state: ManifestState, dataKeys: DataKeys): StateRow {
  const format = requiredTableFormat(state);
  const row = {
    id: 1,
    formatVersion: format,
    label,
    appliedIndex: state.position.index,
    appliedTerm: state.position.term,
    appliedChain: state.position.chain,
    ...(format >= 3 && { historyFrom: state.historyFrom }),
  };
  return {
    ...row,
    checksum: manifestChecksum(
      row,
      state.segments.map((segment) => segmentRow(segment, label, format, dataKeys)),
    ),
  };
}

/** The data keys of encrypted segments must already have been unwrapped with `DataKeys.unwrapKeysOf`. */
export function manifestStateFromRows(
  row: StateRow,
  segments: readonly SegmentRow[],
  dataKeys: DataKeys,
): ManifestState {
  return {
    position: positionOf(row.appliedIndex, row.appliedTerm, row.appliedChain),
    segments: inManifestOrder(
      segments.map((segment) => segmentFromRow(segment, row.label, dataKeys)),
    ),
    format: row.historyFrom === undefined ? 2 : 3,
    historyFrom: row.historyFrom ?? 0,
  };
}

/**
 * SHA-256 over every field of every row, in the order of the ids. Fields that a format does not
 * have are left out, so the checksums of older formats stay valid.
 */
export function manifestChecksum(
  state: Omit<StateRow, 'checksum'>,
  segments: readonly SegmentRow[],
): string {
  const hash = createHash('sha256');
  const { id, formatVersion, appliedIndex, appliedTerm, appliedChain } = state;
  const position = [appliedIndex, appliedTerm, appliedChain];
  const history = state.historyFrom === undefined ? [] : [state.historyFrom];
  hash.update(JSON.stringify([id, formatVersion, state.label, ...position, ...history]));
  const byId = segments.toSorted((a, b) => a.id - b.id);
  for (const { firstKey, lastKey, label, ...rest } of byId) {
    // An empty label is left out, so that checksums computed under the former format 1, which had
    // no segment labels, stay valid.
    const hashedFields = label === '' ? rest : { ...rest, label };
    const fields = Object.entries(hashedFields).sort(([a], [b]) => (a < b ? -1 : 1));
    hash.update(JSON.stringify([fields, firstKey.toString('hex'), lastKey.toString('hex')]));
  }
  return hash.digest('hex');
}

function positionOf(index: number, atTerm: number, atChain: number): LogPosition {
  return { index: logIndex(index), term: term(atTerm), chain: chain(atChain) };
}
