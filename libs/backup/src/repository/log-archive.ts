/**
 * Stores the committed log as pieces: objects named `log/<first>-<last>`, whose content is opaque
 * here. Pieces may overlap, because a restarted archiver does not know where its previous run
 * stopped.
 */
import { logIndex, type LogIndex } from '@kvstore/std';
import { type BackupError, ArchiveGapError } from '../backup-error.ts';
import { openSealedObject } from '../objects/open.ts';
import { sealObject } from '../objects/seal.ts';
import type { ClusterFolder } from './cluster-folder.ts';

export interface LogPiece {
  readonly first: LogIndex;
  readonly last: LogIndex;
}

/** A piece to read. Its leading entries may not be needed, because an earlier piece contained them. */
export interface CoveringPiece extends LogPiece {
  readonly firstNeeded: LogIndex;
}

const DIGITS = 16;
const PIECE = /^log\/(\d{16})-(\d{16})$/;

export function pieceName({ first, last }: LogPiece): string {
  return `log/${digits(first)}-${digits(last)}`;
}

/** Returns undefined if the object is not a piece of the log. */
export function pieceOfName(name: string): LogPiece | undefined {
  const [, first, last] = PIECE.exec(name) ?? [];
  const [from, to] = [Number(first), Number(last)];
  if (!(from > 0 && from <= to && to <= Number.MAX_SAFE_INTEGER)) return undefined;
  return { first: logIndex(from), last: logIndex(to) };
}

export class LogArchive {
  readonly #folder: ClusterFolder;

  constructor(folder: ClusterFolder) {
    this.#folder = folder;
  }

  /** Stores a piece. `bytes` is its approximate size. */
  async put(piece: LogPiece, parts: AsyncIterable<Uint8Array>, bytes?: number): Promise<void> {
    const name = pieceName(piece);
    const path = this.#folder.pathOf(name);
    await this.#folder.put(
      name,
      sealObject(parts, { path, key: this.#folder.encryptionKey }),
      bytes,
    );
    // If another writer has taken over the folder meanwhile, this call removes the piece again and
    // throws.
    await this.#folder.undoWriteIfClaimLost(name);
  }

  /** `mustBeEncrypted`: whether the backup that this log continues is encrypted. */
  read(piece: LogPiece, mustBeEncrypted: boolean): AsyncIterable<Uint8Array> {
    const path = this.#folder.pathOf(pieceName(piece));
    const { target, keys } = this.#folder;
    return openSealedObject(target.get(path), { path, keys, mustBeEncrypted });
  }

  async remove(pieces: readonly LogPiece[]): Promise<void> {
    await this.#folder.remove(pieces.map(pieceName));
  }

  /** Yields the pieces that start at `from` or later, ordered by their first entry. */
  async *pieces(from = 0): AsyncGenerator<LogPiece, void, undefined> {
    for await (const name of this.#folder.list(
      'log/',
      from > 0 ? `log/${digits(from)}` : undefined,
    )) {
      const piece = pieceOfName(name);
      if (piece !== undefined) yield piece;
    }
  }

  /** Returns the highest archived index, or 0 if there are no pieces. */
  async lastArchivedIndex(): Promise<LogIndex> {
    let end = logIndex(0);
    for await (const { last } of this.pieces()) if (last > end) end = last;
    return end;
  }

  /** Like `pieces`, but returns an array. */
  async list(from: number): Promise<LogPiece[]> {
    const pieces: LogPiece[] = [];
    for await (const piece of this.pieces(from)) pieces.push(piece);
    return pieces;
  }

  /** All pieces, with their stored sizes. */
  async listWithSizes(): Promise<(LogPiece & { readonly bytes: number })[]> {
    const root = this.#folder.pathOf('');
    const pieces = [];
    for await (const { path, bytes } of this.#folder.target.list(`${root}log/`)) {
      const piece = pieceOfName(path.slice(root.length));
      if (piece !== undefined) pieces.push({ ...piece, bytes });
    }
    return pieces;
  }

  /**
   * Yields the pieces that cover all entries from `first` to `last`, or to the end of the archive.
   * At a gap, yields the pieces before it and then throws `BackupError` OUT_OF_RANGE. Pieces that
   * begin before `listFrom` are not considered.
   *
   * For example, from entry 5 on, the pieces 1-6, 3-9 and 8-12 give 3-9 (needed from 5), and then
   * 8-12 (needed from 10).
   */
  async *coveringPieces(
    first: LogIndex,
    last?: LogIndex,
    listFrom = 0,
  ): AsyncGenerator<CoveringPiece, void, undefined> {
    // The first entry that no yielded piece contains.
    let needed = first;
    // The furthest-reaching piece that contains entry `needed`.
    let best: LogPiece | undefined;
    for await (const piece of this.pieces(listFrom)) {
      if (piece.last < needed) continue;
      // Pieces arrive ordered by their first entry. Once a piece starts after `needed`, no later
      // piece can contain `needed`, so `best` is final.
      if (piece.first > needed && best !== undefined) {
        yield { ...best, firstNeeded: needed };
        needed = logIndex(best.last + 1);
        best = undefined;
        if (last !== undefined && needed > last) return;
        // `needed` has advanced, possibly past this piece too.
        if (piece.last < needed) continue;
      }
      if (piece.first > needed) throw this.gapError(needed, piece.first - 1);
      if (best === undefined || piece.last > best.last) best = piece;
    }
    if (best !== undefined) {
      yield { ...best, firstNeeded: needed };
      needed = logIndex(best.last + 1);
    }
    if (last !== undefined && needed <= last) throw this.gapError(needed, last);
  }

  /** The error for entries that are missing. */
  gapError(first: number, last: number): BackupError {
    return new ArchiveGapError(`the log in ${this.#folder.target.name}`, first, last);
  }
}

function digits(index: number): string {
  return String(index).padStart(DIGITS, '0');
}
