/**
 * The facts that the engine reads from the state of its owner, the state machine (see `KeyRules`):
 * how far history may be dropped, and whether every process of the cluster can read the newest
 * formats.
 */
import { ByteReader } from '@kvstore/std';
import type { KeyRules } from './key-rules.ts';
import type { SegmentFormat } from './segment/segment-metadata.ts';

export interface OwnerState {
  /** The oldest revision that can be read. 0: no history may be dropped. */
  readonly watermark: number;
  /** The format of new segments. Format 2 also enables the levels below level 0. */
  readonly format: SegmentFormat;
  /** Whether new segments may be encrypted. */
  readonly mayEncrypt: boolean;
  /** How many leading bytes of a large value a new reference repeats. */
  readonly headBytes: number;
}

/**
 * Reads the owner's state record with `get`, and decodes it. `levelOfFormat2` and
 * `levelOfEncryption` are feature levels of the cluster, not LSM levels.
 */
export function ownerState(
  { history, valueHeads }: KeyRules,
  get: (key: Uint8Array) => Uint8Array | undefined,
): OwnerState {
  // An owner without history rules has no state record, so no feature level restricts the formats.
  if (history === undefined)
    return { watermark: 0, format: 2, mayEncrypt: true, headBytes: valueHeads?.bytes ?? 0 };
  const {
    key,
    watermarkAt: watermarkOffset,
    levelAt: featureLevelOffset,
    levelOfFormat2,
    levelOfEncryption,
  } = history.state;
  const state = get(Uint8Array.from(key));
  // The record has not been written yet, so use only what every release can read.
  if (state === undefined) return { watermark: 0, format: 1, mayEncrypt: false, headBytes: 0 };
  const featureLevel = new ByteReader(state.subarray(featureLevelOffset)).u16();
  const watermark = new ByteReader(state.subarray(watermarkOffset)).u64();
  const mayEncrypt = featureLevel >= (levelOfEncryption ?? levelOfFormat2);
  const headBytes = valueHeads && featureLevel >= valueHeads.level ? valueHeads.bytes : 0;
  return { watermark, format: featureLevel >= levelOfFormat2 ? 2 : 1, mayEncrypt, headBytes };
}
