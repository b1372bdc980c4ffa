/**
 * Decides which values a flush or a merge moves out of a segment into a value file, leaving a
 * reference. Large values are always moved. For the values of superseded versions (history), a
 * lower size threshold applies, provided that there is enough history to justify a file.
 */
import type { LsmConfig } from './lsm-config.ts';
import type { ValueOptions } from './segment/segment-writer.ts';
import type { ExcerptRule } from './segment/value-reference.ts';

/**
 * Values of older versions are separated if they are at least this large. A reference and its key
 * take about a third of this size.
 */
const HISTORY_VALUE_BYTES = 64;
/** The amount of data that justifies a value file, as a fraction of a full memtable. */
const VALUE_FILE_FRACTION_MIN = 1 / 16;

/** `id` is the id of the value file. `supersededBytes` is an upper estimate of the superseded versions in the input. */
export function valueOptions(
  config: LsmConfig,
  id: number,
  supersededBytes: number,
  excerpt: ExcerptRule,
): ValueOptions {
  const { valueThreshold: threshold, compression } = config;
  const historyThreshold = justifiesValueFile(config, supersededBytes)
    ? Math.min(threshold, HISTORY_VALUE_BYTES)
    : threshold;
  return { id, threshold, historyThreshold, compression, excerpt };
}

export function justifiesValueFile({ memtableBytes }: LsmConfig, historyBytes: number): boolean {
  return historyBytes >= VALUE_FILE_FRACTION_MIN * memtableBytes;
}
