/**
 * Records each start of a member on its disk, so that other members can recognise an outdated copy
 * of the disk. A disk in use always records its latest start. If another member remembers a start
 * that the disk does not, the disk has been rolled back.
 */
import { DecodeError, isNodeId, type NodeId } from '@kvstore/std';

/** Identifies one start of a member's process; `token` is random. */
export interface StartRecord {
  /** A number that increases with each start on the same disk. */
  readonly at: number;
  readonly token: string;
}

/** The starts that a disk has recorded about itself. */
export interface OwnStart {
  /** The latest start. */
  readonly mark: StartRecord;
  /** The last start that got as far as taking part in Raft with this disk, if the disk records one. */
  readonly after: StartRecord | undefined;
}

export interface DiskStart extends OwnStart {
  readonly node: NodeId;
  /** Needed because another cluster may have a member of this name. */
  readonly clusterId: string;
  /**
   * True once the member has recognised its disk as an older copy, and no longer relies on the
   * state that was lost.
   */
  readonly isRepaired: boolean;
}

const TOKEN_LENGTH_MAX = 32;

/** Throws `DecodeError`. */
export function decodeDiskStart(value: unknown): DiskStart {
  const { node, clusterId, isRepaired } = (value ?? {}) as Partial<
    Record<keyof DiskStart, unknown>
  >;
  if (typeof node !== 'string' || !isNodeId(node))
    throw new DecodeError('a start record has an invalid node id');
  if (typeof clusterId !== 'string') throw new DecodeError('a start record has no cluster id');
  return { ...decodeOwnStart(value), node, clusterId, isRepaired: isRepaired === true };
}

/** Throws `DecodeError`. */
export function decodeOwnStart(value: unknown): OwnStart {
  const { mark, after } = (value ?? {}) as Partial<Record<keyof OwnStart, unknown>>;
  return {
    mark: decodeStartRecord(mark),
    after: after === undefined ? undefined : decodeStartRecord(after),
  };
}

/** Throws `DecodeError`. */
export function decodeStartRecord(value: unknown): StartRecord {
  const { at, token } = (value ?? {}) as Partial<Record<keyof StartRecord, unknown>>;
  const isValid = Number.isSafeInteger(at) && (at as number) >= 0 && typeof token === 'string';
  if (!isValid || token.length > TOKEN_LENGTH_MAX) throw new DecodeError('not a start mark');
  return { at: at as number, token };
}
