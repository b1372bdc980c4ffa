/**
 * Reads TOML 1.1 as the same data in JSON. It works on the parser's syntax tree, because plain
 * values would lose the digits of numbers, the spelling of dates, and the lines for messages.
 */
import { type AST, ParseError, parseTOML } from 'toml-eslint-parser';
import { toJsonNumber } from '../../json-number.ts';
import { quoted } from '../../quoted.ts';
import { Unreadable } from '../imported.ts';
import type { ObjectMember } from '../object-records.ts';

/** The syntax tree takes up to 400 times the size of its text. */
export const TOML_CHARS_MAX = 1024 * 1024;
const DEPTH_MAX = 100;

type Value = Scalar | Table;

interface Scalar {
  readonly kind: 'scalar';
  readonly line: number;
  readonly json: string;
}

/** An array is a table whose keys are its indexes. */
interface Table {
  readonly kind: 'table' | 'array';
  readonly line: number;
  readonly depth: number;
  readonly members: Map<string | number, Value>;
}

/**
 * Returns the members of the top-level table. With a `separator`, it returns the values in nested
 * tables, each named by its path. Throws `Unreadable`.
 */
export function tomlMembers(text: string, separator: string | undefined): Iterable<ObjectMember> {
  const root: Table = { kind: 'table', line: 1, depth: 0, members: new Map() };
  for (const node of parse(text).body[0].body) {
    if (node.type === 'TOMLKeyValue') assign(root, node);
    else {
      const table = tableAt(root, node.resolvedKey, node.loc.start.line);
      for (const pair of node.body) assign(table, pair);
    }
  }
  return membersOf(root, separator, '');
}

function parse(text: string): AST.TOMLProgram {
  if (text.length > TOML_CHARS_MAX) {
    const cause = `TOML may have at most ${TOML_CHARS_MAX} characters: split it, or convert it to JSON`;
    throw new Unreadable('line 1', cause);
  }
  const withLineFeeds = text.replaceAll('\r\n', '\n');
  // TOML forbids it, but the parser would take it for a line break, also within a string.
  const carriageReturn = withLineFeeds.indexOf('\r');
  if (carriageReturn !== -1) {
    const line = withLineFeeds.slice(0, carriageReturn).split('\n').length;
    const cause = 'this line ends with CR alone: save the file with LF or CRLF';
    throw new Unreadable(`line ${line}`, cause);
  }
  try {
    return parseTOML(withLineFeeds, { tomlVersion: '1.1' });
  } catch (error) {
    if (error instanceof ParseError)
      throw new Unreadable(`line ${error.lineNumber}`, explain(error, withLineFeeds));
    // The parser overflows the stack on both.
    if (!(error instanceof RangeError)) throw error;
    throw new Unreadable(
      'the file',
      'it has a string of over 100,000 characters, or thousands of levels: convert it to JSON',
    );
  }
}

function explain({ message, index, lineNumber }: ParseError, text: string): string {
  const line = text.split('\n', lineNumber).at(-1) ?? '';
  if (line.startsWith('```')) return 'this is a code fence of Markdown: remove both fences';
  if (text[index] === '\u00a0')
    return 'this line has a no-break space (U+00A0) where TOML needs a space: replace it';
  return `this is not valid TOML (${message}): give each key once, put text in straight quotes, and double its backslashes`;
}

/** The parser has already refused a key that is defined twice. */
function assign(table: Table, { key, value, loc }: AST.TOMLKeyValue): void {
  const path = key.keys.map((part) => (part.type === 'TOMLBare' ? part.name : part.value));
  const name = path.pop() as string;
  const parent = tableAt(table, path, loc.start.line);
  parent.members.set(name, valueOf(value, parent));
}

/** Creates the tables that are missing. A number in `path` is an index in an array of tables. */
function tableAt(start: Table, path: readonly (string | number)[], line: number): Table {
  let table = start;
  for (const [position, name] of path.entries()) {
    const kind = typeof path[position + 1] === 'number' ? 'array' : 'table';
    const child = table.members.get(name) ?? emptyTable(kind, line, table);
    table.members.set(name, child);
    table = child as Table;
  }
  return table;
}

function emptyTable(kind: Table['kind'], line: number, parent: Table): Table {
  if (parent.depth < DEPTH_MAX) return { kind, line, depth: parent.depth + 1, members: new Map() };
  const cause = `TOML may have at most ${DEPTH_MAX} levels: convert it to JSON`;
  throw new Unreadable(`line ${line}`, cause);
}

function valueOf(node: AST.TOMLContentNode, parent: Table): Value {
  const { line } = node.loc.start;
  if (node.type === 'TOMLValue') return { kind: 'scalar', line, json: scalarJson(node) };
  const table = emptyTable(node.type === 'TOMLArray' ? 'array' : 'table', line, parent);
  if (node.type === 'TOMLInlineTable') for (const pair of node.body) assign(table, pair);
  else node.elements.forEach((item, index) => table.members.set(index, valueOf(item, table)));
  return table;
}

function scalarJson(node: AST.TOMLValue): string {
  if (node.kind === 'string' || node.kind === 'boolean') return JSON.stringify(node.value);
  if (node.kind === 'integer') return String(node.bigint);
  if (node.kind !== 'float') return JSON.stringify(node.datetime);
  const json = toJsonNumber(node.number);
  if (json !== undefined) return json;
  const cause = `JSON cannot hold ${quoted(node.number)}: put it in quotes, or write a decimal number`;
  throw new Unreadable(`line ${node.loc.start.line}`, cause);
}

function* membersOf(
  table: Table,
  separator: string | undefined,
  prefix: string,
): Generator<ObjectMember, void> {
  for (const [key, value] of table.members) {
    const name = `${prefix}${key}`;
    if (separator !== undefined && value.kind === 'table' && value.members.size > 0)
      yield* membersOf(value, separator, name + separator);
    else yield { name, line: value.line, source: jsonOf(value) };
  }
}

function jsonOf(value: Value): string {
  if (value.kind === 'scalar') return value.json;
  if (value.kind === 'array') return `[${Array.from(value.members.values(), jsonOf).join()}]`;
  const members = Array.from(
    value.members,
    ([name, member]) => `${JSON.stringify(name)}:${jsonOf(member)}`,
  );
  return `{${members.join()}}`;
}
