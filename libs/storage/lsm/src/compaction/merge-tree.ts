/**
 * Merges sorted runs into one sequence in key order, with a tree of losers (Knuth, volume 3,
 * 5.4.1). The tree is a tournament: a match compares the current entries of two runs, and the lower
 * key wins.
 *
 * The n runs are the leaves n to 2n-1 of a binary tree, in which node i has the parent i >>> 1. A
 * run's leaf is n + its `age`, which is 0 for the newest run. Each inner node stores the loser of
 * its match. With four runs, whose current keys are b, d, c and a, the winner is a:
 *
 *              1: b
 *        2: d        3: c
 *     4: b  5: d  6: c  7: a
 *
 * To avoid comparing the same prefixes again and again, a match first compares offset-value codes
 * (see `merge-input.ts`). A code describes a key relative to an earlier key: the length of their
 * shared prefix, and the next byte. For example, relative to "cab", the key "cat" is (2, "t"),
 * packed into one number. If two codes are relative to the same key, the lower code sorts first.
 * Only equal codes need a comparison of the keys' remaining bytes. If several runs have the same
 * key, the newest run wins, and the others get the code `DUPLICATE`.
 *
 * Invariant: the code of a stored loser is relative to the key that beat it.
 */
import {
  offsetValueCode,
  DUPLICATE,
  END,
  sharedLengthOfCode,
  type MergeInput,
} from './merge-input.ts';

const EMPTY_BYTES = new Uint8Array(0);
/** Stands for the byte after a key's end. A key sorts before the longer keys that begin with it. */
const PAST_KEY_END = -1;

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
    // The runs only give the array its length. `#playSubtree` fills in the losers.
    this.#losers = [...runs];
    this.winner = this.#seekAndPlay(from, EMPTY_BYTES);
  }

  /**
   * Advances the winning run, and replays only the matches from its leaf to the root: nodes 3 and 1
   * in the example. The old winning key beat every loser on that path, and also precedes the run's
   * new entry. So all their codes are relative to that key, and can be compared directly.
   */
  next(): void {
    const losers = this.#losers;
    let winner = this.winner;
    winner.next();
    for (let node = (winner.age + losers.length) >>> 1; node > 0; node >>>= 1) {
      const challenger = losers[node] as MergeInput;
      if (!winsMatch(challenger, winner)) continue;
      losers[node] = winner;
      winner = challenger;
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
 * Returns whether `left` sorts before `right`. Both codes must be relative to the same key. As a
 * side effect, the loser's code becomes relative to the winner's key.
 */
function winsMatch(left: MergeInput, right: MergeInput): boolean {
  const code = left.code;
  // If the codes differ, the loser's code stays valid: its key shares the same prefix with the
  // winner's key as with the earlier key.
  if (code !== right.code) return code < right.code;
  if (code === DUPLICATE || code === END) return left.age < right.age;
  const { key: leftKey, keyLength: leftLength } = left;
  const { key: rightKey, keyLength: rightLength } = right;
  const shorterLength = Math.min(leftLength, rightLength);
  // Equal codes mean that both keys have the same shared prefix and the same next byte, so compare
  // from the byte after that.
  let offset = sharedLengthOfCode(code) + 1;
  while (offset < shorterLength && leftKey[offset] === rightKey[offset]) offset++;
  const leftByte = offset < leftLength ? (leftKey[offset] as number) : PAST_KEY_END;
  const rightByte = offset < rightLength ? (rightKey[offset] as number) : PAST_KEY_END;
  if (leftByte === rightByte) {
    // Both keys have ended without a difference.
    const leftWins = left.age < right.age;
    const older = leftWins ? right : left;
    older.code = DUPLICATE;
    return leftWins;
  }
  const leftWins = leftByte < rightByte;
  if (leftWins) right.code = offsetValueCode(offset, rightByte);
  else left.code = offsetValueCode(offset, leftByte);
  return leftWins;
}
