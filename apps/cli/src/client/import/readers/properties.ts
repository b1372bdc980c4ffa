/**
 * Reads a `.properties` file as Java's `PropertyResourceBundle` does. Every value is text, and
 * `${name}` is not expanded. Messages omit the values, which may be secrets.
 */
import { isUtf8 } from 'node:buffer';
import { joinUpTo } from '@kvstore/contract';
import { encodingByMark } from '@kvstore/std';
import { Properties, type PropertyNode } from 'properties-file/parser';
import { quoted } from '../../quoted.ts';
import { type Imported, textRecord, Unreadable } from '../imported.ts';
import { readText } from '../input.ts';
import { lastAssignments } from './assignments.ts';

const BYTES_MAX = 4 * 1024 * 1024;
const LINE_BREAK = /\r\n?|\n/;
const COMMENT = /^[ \t\f]*[#!]/;
const LONE_BACKSLASH = /^[ \t\f]*\\$/;
const CONFLICT_MARKER = /^(?:<{7}|>{7})(?: |$)/;
const MALFORMED_ESCAPE = /(?<!\\)(?:\\\\)*\\u(?![\da-fA-F]{4})/;
/** Spring Boot splits a file into documents at this comment. */
const DOCUMENT_SEPARATOR = /^[#!]---\s*$/;
/** Spring Boot reads a document with such a key only under a condition, such as a profile. */
const ACTIVATION = /^spring\.(?:config\.activate\.|profiles$)/;

export interface PropertiesOptions {
  /** The value of `--document`. */
  readonly document: number | undefined;
  readonly warn: (message: string) => void;
}

/** Returns a record for each name, with the last value assigned to it. Throws `Unreadable`. */
export async function propertiesRecords(
  chunks: AsyncIterable<Uint8Array>,
  { document, warn }: PropertiesOptions,
): Promise<Iterable<Imported>> {
  const properties = choose(documentsOf(parse(await decode(chunks, warn))), document);
  // Java may take the next line for a comment, and the parser never does.
  const stray = properties.find(({ rawLines: [first = ''] }) => LONE_BACKSLASH.test(first));
  if (stray !== undefined) {
    const cause = 'this line has only a backslash, and continues nothing: remove it';
    throw new Unreadable(`line ${stray.startingLineNumber}`, cause);
  }
  const conflict = properties.find(({ rawLines: [first = ''] }) => CONFLICT_MARKER.test(first));
  if (conflict !== undefined)
    throw new Unreadable(
      `line ${conflict.startingLineNumber}`,
      'this marks a conflict of a merge: resolve it',
    );
  const bare = properties.find(({ separatorChar, value }) => !separatorChar && value === '');
  if (bare !== undefined)
    warn(`line ${bare.startingLineNumber} has no =, so it is a key with an empty value`);
  const records = properties.map(({ startingLineNumber, key, value }) =>
    textRecord(`line ${startingLineNumber}`, key, value),
  );
  return lastAssignments(records, warn);
}

/** Java reads a file that is not UTF-8 as ISO-8859-1, the original encoding of the format. */
async function decode(
  chunks: AsyncIterable<Uint8Array>,
  warn: PropertiesOptions['warn'],
): Promise<string> {
  const bytes = await joinUpTo(chunks, BYTES_MAX);
  if (bytes === undefined)
    throw new Unreadable('line 1', `properties may have at most ${BYTES_MAX} bytes: split them`);
  // In ISO-8859-1 these bytes are control characters, so they indicate another encoding.
  const isControl = (byte: number): boolean => byte === 0 || (byte >= 0x80 && byte <= 0x9f);
  if (isUtf8(bytes) || encodingByMark(bytes) !== undefined || bytes.some(isControl))
    return readText([bytes], BYTES_MAX);
  warn('the file is not UTF-8, so it is read as ISO-8859-1, as Java does');
  return Buffer.from(bytes).toString('latin1');
}

function parse(text: string): Properties {
  try {
    return new Properties(text);
  } catch {
    // The parser has only this error, and does not name its line.
    const index = text
      .split(LINE_BREAK)
      .findIndex((line) => !COMMENT.test(line) && MALFORMED_ESCAPE.test(line));
    throw new Unreadable(
      index === -1 ? 'the file' : `line ${index + 1}`,
      '\\u needs four hexadecimal digits: write \\\\ for a backslash, as in C:\\\\users',
    );
  }
}

/** Leaves out empty documents, as for YAML. */
function documentsOf({ nodes }: Properties): readonly (readonly PropertyNode[])[] {
  const documents: PropertyNode[][] = [[]];
  for (const node of nodes) {
    if (node.type === 'property') documents.at(-1)?.push(node);
    else if (DOCUMENT_SEPARATOR.test(node.rawLine)) documents.push([]);
  }
  return documents.filter((each) => each.length > 0);
}

/** Documents without a condition are joined, because Java and Spring Boot agree on them. */
function choose(
  documents: readonly (readonly PropertyNode[])[],
  number: number | undefined,
): readonly PropertyNode[] {
  if (number !== undefined) {
    const chosen = documents[number - 1];
    if (chosen !== undefined) return chosen;
    const cause = `there is no document ${number}: this file has ${documents.length}`;
    throw new Unreadable('line 1', cause);
  }
  const all = documents.flat();
  const condition = all.find(({ key }) => ACTIVATION.test(key));
  if (documents.length < 2 || condition === undefined) return all;
  throw new Unreadable(
    `line ${condition.startingLineNumber}`,
    `${quoted(condition.key)} makes one of ${documents.length} documents of Spring Boot conditional: give it a file of its own, or import one with --document N, counting from 1`,
  );
}
