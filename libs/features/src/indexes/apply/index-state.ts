/**
 * The state that the state machine keeps for an index, in addition to its definition. The stored
 * fields, in order (`u16+key` is a key preceded by its length):
 *
 *   u64 id · u8 phase and flags · u64 rows · u64 ready at · u16+key · u16+other key · u16+problem
 *   · u64 left out, only with the flag `HAS_LEFT_OUT_COUNT`
 */
import type { IndexSpec } from '@kvstore/state-machine';
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  type Revision,
} from '@kvstore/std';
import type { TermReader } from './terms.ts';

const PHASES = ['building', 'ready', 'failed'] as const;
/** This flag and the next are the two highest bits of the byte that holds the phase. */
const HAS_LEFT_OUT_COUNT = 64;
const INHERITED = 128;
const PHASE_MASK = 63;

export interface Index {
  readonly namespace: string;
  readonly name: string;
  /** The encoded definition of the index. `spec` is its decoded form. */
  readonly body: Uint8Array;
  readonly spec: IndexSpec;
  readonly state: IndexState;
  /** The name of the reserved namespace that stores the index's rows. */
  readonly rowNamespace: string;
  readonly termReader: TermReader;
}

export interface IndexState {
  /** Identifies the namespace of the rows. Each build has a new id. */
  readonly id: number;
  phase: (typeof PHASES)[number];
  /**
   * True if this store was promoted from standby to primary while it was still building the index.
   * The index was already ready in the former primary, so users rely on it.
   */
  isInherited?: boolean;
  /** Number of keys that have a row. */
  rows: number;
  /**
   * Number of keys that the build has reached but that have no row, for example because they lack
   * an indexed field. Undefined if the build began below `INDEX_OPTIONS_LEVEL`.
   */
  leftOut: number | undefined;
  /** When ready: the first revision at which the index can be read. */
  readyAt: Revision;
  /** While building: the first key that is not indexed yet. When failed: the key that caused the failure. */
  key: Uint8Array;
  /** If a unique index has failed on a duplicate: the key that has the same term as `key`. */
  otherKey: Uint8Array;
  /** Why the build has failed. This text never quotes a key or value. */
  problem: string;
}

export function encodeIndexState(state: IndexState): Uint8Array {
  const phaseAndFlags =
    PHASES.indexOf(state.phase) +
    (state.isInherited === true ? INHERITED : 0) +
    (state.leftOut === undefined ? 0 : HAS_LEFT_OUT_COUNT);
  const writer = new ByteWriter(64).u64(state.id).u8(phaseAndFlags);
  writer.u64(state.rows).u64(state.readyAt).bytes16(state.key).bytes16(state.otherKey);
  writer.bytes16(encodeUtf8(state.problem));
  if (state.leftOut !== undefined) writer.u64(state.leftOut);
  return writer.finish();
}

/** Throws `DecodeError`. The keys in the result are views into `stored`. */
export function decodeIndexState(stored: Uint8Array): IndexState {
  const reader = new ByteReader(stored);
  const id = reader.u64();
  const phaseAndFlags = reader.u8();
  const phase = PHASES[phaseAndFlags & PHASE_MASK];
  if (phase === undefined) throw new DecodeError('unknown phase of an index');
  const rows = reader.u64();
  const readyAt = reader.u64() as Revision;
  const key = reader.bytes16();
  const otherKey = reader.bytes16();
  const problem = decodeUtf8(reader.bytes16());
  const leftOut = (phaseAndFlags & HAS_LEFT_OUT_COUNT) === 0 ? undefined : reader.u64();
  reader.end();
  return {
    id,
    phase,
    isInherited: (phaseAndFlags & INHERITED) !== 0,
    rows,
    leftOut,
    readyAt,
    key,
    otherKey,
    problem,
  };
}
