/**
 * Merges sorted runs into one sequence in key order, with a tree of losers (Knuth, volume 3,
 * 5.4.1). The tree is a tournament: a match compares the current entries of two runs, and the lower
 * key wins.
 *
 * Entries are compared by offset-value codes (see `merge-input.ts`). A code describes a key
 * relative to an earlier key: the length of their shared prefix, and the next byte. For example,
 * relative to "cab", the key "cat" is (2, "t"), packed into one number. If two codes are relative
 * to the same key, the lower code sorts first. If several runs have the same key, the newest run
 * wins, and the others get the code `DUPLICATE`.
 *
 * The n runs are the leaves n to 2n-1 of a binary tree. A run's leaf is n + its `age`, which is 0
 * for the newest run. Each inner node, 1 to n-1, stores the loser of its match, with a code
 * relative to the key that won the match.
 *
 * `next` advances the winning run, and replays only the matches from that run's leaf to the root.
 * The previous winning key won all those matches, so the codes of their losers are relative to that
 * key. The run's new entry follows that same key, so its code can be compared with theirs directly.
 */
import {
  offsetValueCode,
  DUPLICATE,
  END,
  sharedLengthOfCode,
  type MergeInput,
} from './merge-input.ts';

const EMPTY_BYTES = new Uint8Array(0);

export class MergeTree {
  readonly #runs: readonly MergeInput[];
  readonly #losers: MergeInput[];
  /**
   * The run that has the next entry. The run's `code` is relative to the previous entry of the
   * merge, or is `END` if all runs are exhausted.
   */
  winner: MergeInput;

  /** There must be at least one run. Begins at the first entry at or after `from`. */
  constructor(runs: readonly MergeInput[], from: Uint8Array) {
    this.#runs = runs;
    // The runs are only placeholders that give the array its length. `#playSubtree` fills in the losers.
    this.#losers = [...runs];
    this.winner = this.#seekAndPlay(from, EMPTY_BYTES);
  }

  next(): void {
    const losers = this.#losers;
    let winner = this.winner;
    winner.next();
    for (let node = (winner.age + losers.length) >>> 1; node > 0; node >>>= 1) {
      const loser = losers[node] as MergeInput;
      if (!winsMatch(loser, winner)) continue;
      losers[node] = winner;
      winner = loser;
    }
    this.winner = winner;
  }

  /** Moves forward to the first entry at or after `target`. */
  seek(target: Uint8Array): void {
    this.winner = this.#seekAndPlay(target, this.winner.key.slice(0, this.winner.keyLength));
  }

  /**
   * Moves every run to `target`, with a code relative to the key `base`. Then plays all matches,
   * and returns the winner.
   */
  #seekAndPlay(target: Uint8Array, base: Uint8Array): MergeInput {
    for (const run of this.#runs) run.seek(target, base);
    return this.#playSubtree(1);
  }

  /** Plays all matches below a node and returns the winner. */
  #playSubtree(node: number): MergeInput {
    const leafCount = this.#runs.length;
    if (node >= leafCount) return this.#runs[node - leafCount] as MergeInput;
    const left = this.#playSubtree(2 * node);
    const right = this.#playSubtree(2 * node + 1);
    const leftWins = winsMatch(left, right);
    this.#losers[node] = leftWins ? right : left;
    return leftWins ? left : right;
  }
}

/**
 * Returns whether `a` sorts before `b`. Both codes must be relative to the same key. As a side
 * effect, the loser's code becomes relative to the winner's key.
 */
function winsMatch(a: MergeInput, b: MergeInput): boolean {
  const code = a.code;
  // If the codes differ, the loser's code stays valid: its key shares the same prefix with the
  // winner's key as with the earlier key.
  if (code !== b.code) return code < b.code;
  if (code === DUPLICATE || code === END) return a.age < b.age;
  const { key: left, keyLength: leftLength } = a;
  const { key: right, keyLength: rightLength } = b;
  const shorterLength = Math.min(leftLength, rightLength);
  // Equal codes mean that both keys have the same shared prefix and the same next byte, so compare
  // from the byte after that.
  let offset = sharedLengthOfCode(code) + 1;
  while (offset < shorterLength && left[offset] === right[offset]) offset++;
  const leftByte = offset < leftLength ? (left[offset] as number) : -1;
  const rightByte = offset < rightLength ? (right[offset] as number) : -1;
  if (leftByte === rightByte) {
    const leftWins = a.age < b.age;
    const older = leftWins ? b : a;
    older.code = DUPLICATE;
    return leftWins;
  }
  const leftWins = leftByte < rightByte;
  if (leftWins) b.code = offsetValueCode(offset, rightByte);
  else a.code = offsetValueCode(offset, leftByte);
  return leftWins;
}
