/**
 * Permissions with placeholders for a caller's claims, such as `kvstore:*:users/${sub}/*`. A claim
 * is an attribute of the caller's identity, and may have several values. The escape `$${` stands
 * for a literal `${`.
 *
 * Invariants
 *   1. A claim is followed by a separator, or ends an exact key. Values contain no separator
 *      (`claims.ts`), so different values give disjoint ranges.
 *   2. A permission is parsed before values are inserted, so a value is never a pattern.
 */
import { type KeyRange, keysWithPrefix, onlyKey } from './key-range.ts';
import { parsePermission, type Permission, type Verb } from './permission.ts';

/** The maximum number of key ranges that one permission may expand to for one user. */
export const CLAIM_RANGES_MAX = 100;

const ESCAPE_OR_CLAIM = /(\$\$\{|\$\{[^{}]*\}?)/;
const CLAIM = /^\$\{(\S+)\}$/;
/** ASCII punctuation, except `*`, `$`, `{` and `}`, which have a meaning in a permission. */
const SEPARATOR = /^(?![*${}])[!-/:-@[-`|~]/;

export interface ClaimPermission {
  readonly text: string;
  /** The text before the keys, such as `kvstore:read:`. */
  readonly head: string;
  readonly verbs: readonly Verb[];
  readonly claims: readonly string[];
  /**
   * The text of the key before, between and after the claims. `literals[i]` precedes `claims[i]`,
   * and `literals[i + 1]` follows it. For `users/${sub}/*`, the literals are `users/` and `/`.
   */
  readonly literals: readonly string[];
  readonly isPrefix: boolean;
}

export interface LiteralPermission extends Permission {
  readonly text: string;
}

export function escapeClaims(literal: string): string {
  return literal.split('${').join('$${');
}

export function unescapeClaims(text: string): string {
  return text.split('$${').join('${');
}

/** Whether the text has an unescaped `${`, even if that placeholder is malformed. */
export function hasClaimPlaceholder(text: string): boolean {
  return /(?<!\$)\$\{/.test(text);
}

/** Returns the permission, or the reason why the text is invalid. */
export function parseClaimPermission(text: string): ClaimPermission | string {
  const parsed = parsePermission(text);
  if (typeof parsed === 'string') return parsed;
  const head = `${text.split(':', 2).join(':')}:`;
  const isPrefix = text.endsWith('*');
  const keyPattern = text.slice(head.length, isPrefix ? -1 : undefined);
  const claims: string[] = [];
  const literals = [''];
  // `split` keeps the matches, so each part is a claim, an escape or plain text. A claim starts a
  // new literal. Escapes and plain text extend the last literal.
  for (const part of keyPattern.split(ESCAPE_OR_CLAIM)) {
    const claim = CLAIM.exec(part)?.[1];
    if (claim !== undefined) {
      claims.push(claim);
      literals.push('');
    } else if (part.startsWith('${')) {
      return `"${text}" has a malformed claim: write \${name}, or $\${ for a literal \${`;
    } else literals[literals.length - 1] += unescapeClaims(part);
  }
  const unseparated = claims.find((_, i) => {
    const after = literals[i + 1] ?? '';
    const endsExactKey = i === claims.length - 1 && after === '' && !isPrefix;
    return !endsExactKey && !SEPARATOR.test(after);
  });
  if (unseparated !== undefined) {
    return `"${text}" needs a separator such as "/" after \${${unseparated}}, or "ann" could reach the keys of "anna"`;
  }
  return { text, head, verbs: parsed.verbs, claims, literals, isPrefix };
}

/** Returns the character that follows each claim, if any. */
export function separatorsOf({ literals }: ClaimPermission): readonly string[] {
  return literals.slice(1).flatMap((literal) => literal[0] ?? []);
}

/** One permission for each combination of values. Undefined if there are more than `CLAIM_RANGES_MAX`. */
export function expandClaimPermission(
  { head, verbs, claims, literals, isPrefix }: ClaimPermission,
  valuesOf: (claim: string) => readonly string[],
): readonly LiteralPermission[] | undefined {
  const distinctClaims = [...new Set(claims)];
  const valuesPerClaim = distinctClaims.map(valuesOf);
  if (valuesPerClaim.some(({ length }) => length === 0)) return [];
  const combinationCount = valuesPerClaim.reduce((count, { length }) => count * length, 1);
  if (combinationCount > CLAIM_RANGES_MAX) return undefined;
  return cartesianProduct(valuesPerClaim).map((chosen) => {
    // `String.raw` interleaves the literals with the chosen values.
    const key = String.raw(
      { raw: literals },
      ...claims.map((name) => chosen[distinctClaims.indexOf(name)]),
    );
    const keyBytes = Buffer.from(key);
    const keys = unpooled(isPrefix ? keysWithPrefix(keyBytes) : onlyKey(keyBytes));
    return { text: `${head}${key}${isPrefix ? '*' : ''}`, service: 'kvstore', verbs, keys };
  });
}

/** Returns every way to choose one value from each list: `[[a, b], [x]]` gives `[[a, x], [b, x]]`. */
function cartesianProduct(lists: readonly (readonly string[])[]): string[][] {
  return lists.reduce<string[][]>(
    (partials, values) => partials.flatMap((chosen) => values.map((value) => [...chosen, value])),
    [[]],
  );
}

/**
 * A small Buffer is a slice of a shared pool, and would keep that whole pool alive for as long as
 * the user is logged in. So this function copies the range's bounds.
 */
function unpooled({ from, to }: KeyRange): KeyRange {
  return { from: new Uint8Array(from), to: to && new Uint8Array(to) };
}
