/**
 * Finds the parts of a JSON text without converting them, so numbers keep their digits. The caller
 * has checked that the text is valid JSON. Each function takes an offset, and returns the offset
 * after what it skips.
 */

const [SPACE, QUOTE, COMMA, BACKSLASH] = [0x20, 0x22, 0x2c, 0x5c];
const [OPEN_OBJECT, CLOSE_OBJECT, OPEN_ARRAY, CLOSE_ARRAY] = [0x7b, 0x7d, 0x5b, 0x5d];

export function skipJsonSpace(text: string, start: number): number {
  let at = start;
  while (text.charCodeAt(at) <= SPACE) at++;
  return at;
}

export function skipJsonString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); ; end = text.indexOf('"', end + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(end - 1 - backslashes) === BACKSLASH) backslashes++;
    const isQuoteEscaped = backslashes % 2 === 1;
    if (!isQuoteEscaped) return end + 1;
  }
}

export function skipJsonValue(text: string, start: number): number {
  let at = start;
  let depth = 0;
  while (at < text.length) {
    const code = text.charCodeAt(at);
    const closes = code === CLOSE_OBJECT || code === CLOSE_ARRAY;
    const isDelimiter = closes || code === COMMA || code <= SPACE;
    if (depth === 0 && isDelimiter) break;
    if (closes) depth--;
    else if (code === OPEN_OBJECT || code === OPEN_ARRAY) depth++;
    at = code === QUOTE ? skipJsonString(text, at) : at + 1;
  }
  return at;
}

/**
 * Visits the members of the object or array at `start`. An array item is named by its index.
 * `visit` must return the offset after the value. `memberAt` is the offset after the preceding
 * comma or bracket.
 */
export function visitJsonMembers(
  text: string,
  start: number,
  visit: (name: string, valueAt: number, memberAt: number) => number,
): number {
  const close = text[start] === '{' ? '}' : ']';
  let at = skipJsonSpace(text, start + 1);
  let memberAt = start + 1;
  for (let position = 0; text[at] !== close; position++) {
    at = skipJsonSpace(text, memberAt);
    if (close === ']') {
      at = visit(String(position), at, memberAt);
    } else {
      const nameEnd = skipJsonString(text, at);
      const valueAt = skipJsonSpace(text, text.indexOf(':', nameEnd) + 1);
      at = visit(unquote(text.slice(at, nameEnd)), valueAt, memberAt);
    }
    // Move to the comma or the closing bracket after the value.
    at = skipJsonSpace(text, at);
    memberAt = at + 1;
  }
  return at + 1;
}

export function unquote(quoted: string): string {
  return quoted.includes('\\') ? (JSON.parse(quoted) as string) : quoted.slice(1, -1);
}
