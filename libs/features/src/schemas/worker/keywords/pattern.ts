/**
 * Compiles schema patterns as JavaScript regular expressions in Unicode mode. That mode rejects
 * some syntax that is common in other languages. Such syntax is translated if its meaning is
 * unambiguous.
 *
 * Turning Unicode mode off is not an option: `\p{L}` and `\A` would then match the letters p and A.
 */

const LEADING_FLAGS = /^\(\?([ims]+)\)/;
/**
 * Matches an escape, a character class, a quantifier such as `{2,3}`, the start of Python's named
 * group, or a lone brace.
 */
const TOKENS = /\\[pPu]\{[^}]*\}|\\.|\[(?:\\.|[^\\\]])*\]|\{[\d,]+\}|\(\?P<|[{}]/gsu;
/**
 * Matches an escape inside a character class. For a shorthand such as `\w`, the match includes
 * adjacent hyphens. In `[\w-.]`, for example, the hyphen cannot form a range, so Unicode mode needs
 * it escaped.
 */
const CLASS_TOKENS = /-?\\[dsw]-?|\\./gisu;
/**
 * The JavaScript equivalents of foreign syntax. `[^]` matches any character, so the lookarounds
 * match only at the start or end of the text, whatever the flags.
 */
const SPELLINGS = new Map([
  ['\\A', '(?<![^])'],
  ['\\Z', '(?![^])'],
  ['\\z', '(?![^])'],
  ['(?P<', '(?<'],
  ['{', '\\{'],
  ['}', '\\}'],
]);

/** Throws `SyntaxError`. */
export function compilePattern(source: string): RegExp {
  try {
    return new RegExp(source, 'u');
  } catch {
    return compileTranslated(source);
  }
}

function compileTranslated(source: string): RegExp {
  const flags = LEADING_FLAGS.exec(source)?.[1] ?? '';
  try {
    return new RegExp(source.replace(LEADING_FLAGS, '').replaceAll(TOKENS, translate), `${flags}u`);
  } catch (cause) {
    const remedy = String.raw`Use JavaScript syntax, such as [A-Za-z] for [[:alpha:]] and \p{Script=Greek} for \p{Greek}`;
    throw new SyntaxError(`${(cause as Error).message}. ${remedy}`, { cause });
  }
}

function translate(token: string): string {
  if (!token.startsWith('[')) return SPELLINGS.get(token) ?? translateEscape(token);
  // A character class: for example, `[\w-.\_]` becomes `[\w\-.\u{5f}]`.
  return token.replaceAll(CLASS_TOKENS, (inner) => translateEscape(inner).replaceAll('-', '\\-'));
}

/** Rewrites escaped punctuation, such as `\_`, as `\u{5f}`, which Unicode mode always accepts. */
function translateEscape(token: string): string {
  return /^\\[^a-zA-Z0-9]$/u.test(token) ? `\\u{${token.codePointAt(1)?.toString(16)}}` : token;
}
