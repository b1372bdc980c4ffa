/**
 * The facts that the engine reads from the state of its owner, the state machine (see `KeyRules`):
 * how far history may be dropped, and whether every process of the cluster can read the newest
 * formats.
 */
import { ByteReader } from '@kvstore/std';
import type { KeyRules } from './key-rules.ts';
import type { SegmentFormat } from './segment/segment-metadata.ts';
import { type ExcerptRule, NO_EXCERPT } from './segment/value-reference.ts';

export interface OwnerState {
  /** The oldest revision that can be read. 0: no history may be dropped. */
  readonly watermark: number;
  /** The format of new segments. Format 2 also enables the levels below level 0. */
  readonly format: SegmentFormat;
  /** Whether new segments may be encrypted. */
  readonly mayEncrypt: boolean;
  /** What a new reference repeats of a large value. */
  readonly excerpt: ExcerptRule;
}

/**
 * Reads the owner's state record with `get`, and decodes it. `levelOfFormat2` and
 * `levelOfEncryption` are feature levels of the cluster, not LSM levels.
 */
export function ownerState(
  rules: KeyRules,
  get: (key: Uint8Array) => Uint8Array | undefined,
): OwnerState {
  const { history } = rules;
  // An owner without history rules has no state record, so no feature level restricts the formats.
  if (history === undefined)
    return { watermark: 0, format: 2, mayEncrypt: true, excerpt: excerptAt(Infinity, rules) };
  const {
    key,
    watermarkAt: watermarkOffset,
    levelAt: featureLevelOffset,
    levelOfFormat2,
    levelOfEncryption,
  } = history.state;
  const state = get(Uint8Array.from(key));
  // The record has not been written yet, so use only what every release can read.
  if (state === undefined)
    return { watermark: 0, format: 1, mayEncrypt: false, excerpt: NO_EXCERPT };
  const featureLevel = new ByteReader(state.subarray(featureLevelOffset)).u16();
  const watermark = new ByteReader(state.subarray(watermarkOffset)).u64();
  const mayEncrypt = featureLevel >= (levelOfEncryption ?? levelOfFormat2);
  const excerpt = excerptAt(featureLevel, rules);
  return { watermark, format: featureLevel >= levelOfFormat2 ? 2 : 1, mayEncrypt, excerpt };
}

function excerptAt(featureLevel: number, { valueHeads, valueTrailers }: KeyRules): ExcerptRule {
  if (valueHeads === undefined || featureLevel < valueHeads.level) return NO_EXCERPT;
  const hasTrailers = valueTrailers !== undefined && featureLevel >= valueTrailers.level;
  return { headBytes: valueHeads.bytes, trailer: hasTrailers ? valueTrailers : undefined };
}
