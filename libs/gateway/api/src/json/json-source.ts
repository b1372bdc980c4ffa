/**
 * A lazily parsed object or array in a request: it stays text until `open` is called. Parsed JSON
 * with many tiny elements takes many times the memory of its text, and a value that is only stored
 * need not be parsed. `JsonSource.parse` reads a request: it parses the ordinary fields at once,
 * and leaves such values as text.
 *
 * Invariant: `parse` and `open` together parse at most `ITEMS_MAX` members and array items of one
 * request.
 */
import {
  parseExactJson,
  skipJsonSpace,
  skipJsonString,
  skipJsonValue,
  visitJsonMembers,
  WHOLE_TEXT,
} from '@kvstore/std';
import { BodyError } from '../field-error.ts';

/**
 * The most members and array items that are parsed for one request. No valid request reaches this
 * limit, because the JSON values that it stores stay unparsed.
 */
const ITEMS_MAX = 100_000;
const [SPACE, QUOTE] = [0x20, 0x22];

export class JsonSource {
  readonly #text: string;
  /** Counts the items parsed so far, towards `ITEMS_MAX`. All parts of a request share this object. */
  readonly #parsedCount: { items: number };

  private constructor(text: string, parsedCount: { items: number }) {
    this.#text = text;
    this.#parsedCount = parsedCount;
  }

  /**
   * Parses a valid object or array of bounded depth. `exactMember` names the members, at any depth,
   * whose JSON must keep all digits of its numbers. An object or array in such a member stays text.
   * With the name `value`, `{"key":"a","value":[1]}` gives `{ key: 'a', value: <JsonSource> }`.
   *
   * With `WHOLE_TEXT`, the whole text becomes one `JsonSource`. Throws `FieldError`.
   */
  static parse(text: string, exactMember: string): unknown {
    const whole = new JsonSource(text.trim(), { items: 0 });
    return exactMember === WHOLE_TEXT ? whole : whole.#parseExcept(exactMember);
  }

  /** Parses one level, with exact numbers. Deeper levels stay text. Throws `FieldError`. */
  open(): object {
    return this.#mapMembers((text) => this.#nestedSource(text) ?? parseExactJson(text));
  }

  /**
   * Returns the text as `JSON.stringify` would format it, but with the numbers unchanged. That
   * takes two kinds of edit: whitespace between tokens is removed, and strings with escapes are
   * re-encoded.
   */
  compact(): string {
    const text = this.#text;
    const out = Buffer.allocUnsafe(Buffer.byteLength(text));
    let [bytesWritten, copiedUpTo] = [0, 0];
    // Copies the pending text before `start` to `out`. Then writes `replacement` in place of the
    // text from `start` to `end`.
    const replace = (start: number, end: number, replacement: string): void => {
      bytesWritten += out.write(text.slice(copiedUpTo, start) + replacement, bytesWritten);
      copiedUpTo = end;
    };
    let at = 0;
    while (at < text.length) {
      const start = at;
      const code = text.charCodeAt(start);
      if (code <= SPACE) {
        at = skipJsonSpace(text, start);
        replace(start, at, '');
      } else if (code === QUOTE) {
        at = skipJsonString(text, start);
        const quoted = text.slice(start, at);
        if (quoted.includes('\\')) replace(start, at, JSON.stringify(JSON.parse(quoted)));
      } else {
        at += 1;
      }
    }
    return out.toString('utf8', 0, bytesWritten) + text.slice(copiedUpTo);
  }

  #parseExcept(exactMember: string): object {
    return this.#mapMembers((text, name): unknown => {
      const part = this.#nestedSource(text);
      if (name === exactMember) return part ?? parseExactJson(text);
      return part === undefined ? JSON.parse(text) : part.#parseExcept(exactMember);
    });
  }

  /** Returns undefined if the text is a scalar. */
  #nestedSource(text: string): JsonSource | undefined {
    const isNested = text.startsWith('{') || text.startsWith('[');
    return isNested ? new JsonSource(text, this.#parsedCount) : undefined;
  }

  /** Builds this object or array, one level deep. `valueOf` converts the text of each member. */
  #mapMembers(valueOf: (text: string, name: string) => unknown): object {
    const text = this.#text;
    const members: [string, unknown][] = [];
    visitJsonMembers(text, 0, (name, start) => {
      this.#parsedCount.items += 1;
      if (this.#parsedCount.items > ITEMS_MAX) {
        throw new BodyError(
          `has more than ${ITEMS_MAX} fields and list items outside of JSON values: send several requests`,
        );
      }
      const end = skipJsonValue(text, start);
      members.push([name, valueOf(text.slice(start, end), name)]);
      return end;
    });
    return text.startsWith('[') ? members.map(([, value]) => value) : Object.fromEntries(members);
  }
}
