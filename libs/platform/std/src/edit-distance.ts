/**
 * Finds the known name that is most similar to a mistyped one, for error messages (Levenshtein
 * 1966).
 */

/** Number of insertions, deletions and replacements that turn `a` into `b`, ignoring case. */
export function editDistance(a: string, b: string): number {
  const from = a.toLowerCase();
  const to = b.toLowerCase();
  let previous = Array.from({ length: to.length + 1 }, (_, column) => column);
  for (let row = 1; row <= from.length; row++) {
    const current = [row];
    for (let column = 1; column <= to.length; column++) {
      const replace = (previous[column - 1] as number) + (from[row - 1] === to[column - 1] ? 0 : 1);
      const remove = (previous[column] as number) + 1;
      const insert = (current[column - 1] as number) + 1;
      current.push(Math.min(replace, remove, insert));
    }
    previous = current;
  }
  return previous[to.length] as number;
}

const COMPARED_LENGTH_MAX = 64;

/**
 * The most similar name; the first one if there are several. A name that is one word of a known
 * name counts as similar, like `ttl` for `ttl_seconds`. So does one with swapped letters.
 * Undefined only if `known` is empty.
 */
export function nearestName(name: string, known: Iterable<string>): string | undefined {
  const compared = name.slice(0, COMPARED_LENGTH_MAX);
  let nearest: string | undefined;
  let nearestDistance = Infinity;
  for (const candidate of known) {
    const isNearMatch = isWordOf(compared, candidate) || hasSwappedPair(compared, candidate);
    const distance = isNearMatch ? 1 : editDistance(compared, candidate);
    if (distance < nearestDistance) {
      nearest = candidate;
      nearestDistance = distance;
    }
  }
  return nearest;
}

function isWordOf(name: string, longer: string): boolean {
  return longer.toLowerCase().split(WORD_SEPARATORS).includes(name.toLowerCase());
}

function hasSwappedPair(name: string, other: string): boolean {
  const at = name.split('').findIndex((letter, index) => letter !== other[index]);
  if (at === -1) return false;
  return name.slice(0, at) + name.charAt(at + 1) + name.charAt(at) + name.slice(at + 2) === other;
}

const WORD_SEPARATORS = /[._-]+/;
