/** Parses a YAML text within the memory of the process, and explains why one cannot be read. */
import { getHeapStatistics } from 'node:v8';
import { containerMemoryBytes } from '@kvstore/system';
import {
  type Document,
  isScalar,
  Lexer,
  LineCounter,
  parseAllDocuments,
  type Scalar,
  type YAMLError,
} from 'yaml';

/** The parser holds the whole text, in many times its size. */
export const YAML_CHARS_MAX = 4 * 1024 * 1024;
/** The parser's memory, as measured for mappings, lists and long strings. */
const BYTES_PER_TOKEN = 400;
const BYTES_PER_CHAR = 32;
/** The lexer adds a mark before each scalar and document. */
const TOKENS_PER_CHAR_MAX = 3;
const USABLE_MEMORY_FRACTION = 0.75;

/** Text from a web page has these where YAML needs a space: in an indent, or after `:` or `-`. */
const MISPLACED_NO_BREAK_SPACE = /^ *(?:- )*(?:-|[\w.-]+:)?\u00a0/m;
const NO_BREAK_SPACE =
  'this line has a no-break space (U+00A0) where YAML needs a space: replace it, or put the text in quotes';

const SWALLOWED_VALUE = /[ \t]*:[ \t]+[#&]\S/y;

export type Refusal = (place: string, cause: string) => Error;

export class YamlText {
  readonly #text: string;
  readonly #refusal: Refusal;
  readonly #lineCounter = new LineCounter();

  constructor(text: string, refusal: Refusal) {
    this.#text = text.replaceAll(/\r\n?/g, '\n');
    this.#refusal = refusal;
    if (text.length > YAML_CHARS_MAX)
      this.refuse(0, `YAML may have at most ${YAML_CHARS_MAX} characters: convert it to JSON`);
  }

  /** The documents that are not empty. Their errors are not reported yet. */
  documents(memoryBytes = memoryOfProcess()): readonly Document.Parsed[] {
    this.#requireMemory(memoryBytes);
    const all = parseAllDocuments(this.#text, {
      lineCounter: this.#lineCounter,
      prettyErrors: false,
      resolveKnownTags: false,
      stringKeys: true,
      merge: false,
      intAsBigInt: true,
      // The parser's own check takes quadratic time.
      uniqueKeys: false,
    });
    if ('empty' in all) this.requireValid(all);
    return all.filter((document) => !isEmpty(document));
  }

  /** A tag that the parser does not know is left to the caller, who sees its node. */
  requireValid({ errors, warnings }: Pick<Document, 'errors' | 'warnings'>): void {
    const fault = errors[0] ?? warnings.find(({ code }) => code !== 'TAG_RESOLVE_FAILED');
    if (fault !== undefined) this.refuse(...this.#explain(fault));
  }

  /**
   * Such a space is no syntax error, but joins a name and its value into one text. That cannot have
   * happened to a value that follows its name on the same line.
   */
  requireSpaces({ type, source, range: [offset] }: Scalar.Parsed, name?: Scalar.Parsed): void {
    if (type !== 'PLAIN' || !MISPLACED_NO_BREAK_SPACE.test(source)) return;
    if (name === undefined || this.lineAt(name.range[0]) !== this.lineAt(offset))
      this.refuse(offset, NO_BREAK_SPACE);
  }

  /** A member is also empty if YAML takes a value, or a part of one, for a name, an anchor or a comment. */
  requireMeantAsEmpty({ range: [start, end] }: Scalar.Parsed, value: unknown): void {
    if (value === null) {
      const remedy = 'write name: value with a space, and put a value that has a comma in quotes';
      this.refuse(start, `a name here has no value: ${remedy}`);
    }
    SWALLOWED_VALUE.lastIndex = end;
    if (SWALLOWED_VALUE.test(this.#text))
      this.refuse(start, 'a value that begins with # or & is not read as one: put it in quotes');
  }

  lineAt(offset: number): number {
    return Math.max(1, this.#lineCounter.linePos(offset).line);
  }

  refuse(offset: number, cause: string): never {
    throw this.#refusal(`line ${this.lineAt(offset)}`, cause);
  }

  #explain({ code, message, pos: [offset] }: YAMLError): [offset: number, cause: string] {
    const lineStart = this.#text.lastIndexOf('\n', offset - 1) + 1;
    const lineEnd = this.#text.indexOf('\n', offset);
    const upToFault = this.#text.slice(0, lineEnd === -1 ? undefined : lineEnd);
    const template = /^(?:[^#'"\n]*?[:-] )?[ \t]*\{[{%]/m.exec(upToFault);
    if (template !== null) {
      const remedy = 'render it first, as with helm template, or put the text in quotes';
      return [template.index, `this is a template, not YAML: ${remedy}`];
    }
    const fence = /^```/m.exec(upToFault);
    if (fence !== null)
      return [fence.index, 'this is a code fence of Markdown: remove both fences'];
    const space = MISPLACED_NO_BREAK_SPACE.exec(upToFault);
    if (space !== null) return [space.index, NO_BREAK_SPACE];
    if (code === 'TAB_AS_INDENT' || /^ *\t/.test(upToFault.slice(lineStart)))
      return [offset, 'this line is indented with a tab, which YAML forbids: use spaces'];
    if (code === 'NON_STRING_KEY')
      return [offset, 'a name must be plain text, not a list, mapping or alias: put it in quotes'];
    return [offset, `this YAML cannot be read (${message}): check the indentation and quotes here`];
  }

  #requireMemory(memoryBytes: number): void {
    const usableBytes = USABLE_MEMORY_FRACTION * memoryBytes;
    const { length } = this.#text;
    // Most texts fit however many tokens they have, so these need not be counted.
    if ((BYTES_PER_CHAR + TOKENS_PER_CHAR_MAX * BYTES_PER_TOKEN) * length <= usableBytes) return;
    let neededBytes = BYTES_PER_CHAR * length;
    for (const _ of new Lexer().lex(this.#text)) neededBytes += BYTES_PER_TOKEN;
    if (neededBytes <= usableBytes) return;
    const [needed, usable] = [neededBytes, usableBytes].map((bytes) => Math.round(bytes / 1e6));
    this.refuse(
      0,
      `this YAML takes about ${needed} MB of memory to read, and this process may use ${usable} MB: split it, or convert it to JSON, which is read piece by piece`,
    );
  }
}

let knownMemoryBytes: number | undefined;

/** Reading the container's limit takes longer than parsing a small file, so it is read once. */
function memoryOfProcess(): number {
  return (knownMemoryBytes ??= Math.min(
    getHeapStatistics().heap_size_limit,
    containerMemoryBytes() ?? Infinity,
  ));
}

/** Such as the document after a last `---`, or one that has only comments. */
function isEmpty({ contents, errors }: Document.Parsed): boolean {
  const hasNoText = isScalar(contents) && contents.range[0] === contents.range[1];
  return errors.length === 0 && (contents === null || hasNoText);
}
