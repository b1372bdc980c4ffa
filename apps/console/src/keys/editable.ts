/**
 * Converts values to and from the text of an editor.
 *
 * Invariant: parts that the user has not edited are written back unchanged. If that cannot be
 * guaranteed, the value is not editable. The one exception is one-line JSON, which loses the spaces
 * between its tokens when it is edited.
 */
import { type Entry, foreignCharsetOf } from '@kvstore/client';
import { formatBytes } from '../parts/format.ts';
import { compactJson, indentJson, jsonError, languageOf } from './formats.ts';

interface EditableText {
  readonly kind: 'text';
  readonly stored: string;
  /** The text in the editor, always with LF line endings. */
  readonly text: string;
  readonly lineEnd: string;
  /** Whether the value is a JSON object or array, regardless of its content type. */
  readonly isJson: boolean;
  /** Whether the JSON is stored on one line. It is then shown indented, and saved on one line again. */
  readonly isOneLine: boolean;
}

/** A 'fixed' value cannot be edited as text, and `why` tells the user the reason. */
export type Editable = EditableText | { readonly kind: 'fixed'; readonly why: string };

export type Tag = readonly [name: string, value: string];

/** The fields of the editor that the user has changed. */
export interface Changes {
  readonly text?: string;
  readonly contentType?: string;
  readonly ttl?: string;
  readonly tags?: readonly Tag[];
  /** The message of the next write or delete. */
  readonly message?: string;
}

const EMPTY_TEXT: EditableText = {
  kind: 'text',
  stored: '',
  text: '',
  lineEnd: '\n',
  isJson: false,
  isOneLine: false,
};
const PREVIEW_MAX = 200;

export function editableOf(entry: Entry | undefined): Editable {
  if (entry === undefined) return EMPTY_TEXT;
  if (!entry.hasValue) return { kind: 'fixed', why: 'Too large to display.' };
  if (entry.contentEncoding !== undefined) {
    return { kind: 'fixed', why: `Compressed with ${entry.contentEncoding}.` };
  }
  if (entry.toJSON().encoding === 'base64') return { kind: 'fixed', why: 'Binary value.' };
  const charset = foreignCharsetOf(entry.contentType);
  if (charset !== undefined) return { kind: 'fixed', why: `Text encoded as ${charset}.` };
  const stored = entry.text();
  const text = stored.replaceAll(/\r\n?/g, '\n');
  // Find the line ending with which the stored text can be reproduced exactly.
  const lineEnd = ['\n', '\r\n', '\r'].find((end) => text.replaceAll('\n', end) === stored);
  if (lineEnd === undefined) return { kind: 'fixed', why: 'Mixed line endings.' };
  const isYaml = languageOf(entry.contentType, entry.key) === 'YAML';
  const isJson = !isYaml && /^\s*[{[]/.test(text) && jsonError(text) === undefined;
  // The length check excludes `{}` and `[]`, which are on one line even in indented JSON.
  const isOneLine = isJson && !text.trim().includes('\n') && compactJson(text).length > 2;
  const shown = isOneLine ? indentJson(text) : text;
  return { kind: 'text', stored, text: shown, lineEnd, isJson, isOneLine };
}

/**
 * Converts the editor's text back to the stored form, with the original line endings. One-line JSON
 * is compacted again, and keeps its trailing white space.
 */
export function toStoredBytes(text: string, opened: EditableText): Uint8Array<ArrayBuffer> {
  const encode = (it: string) => new TextEncoder().encode(it);
  if (text === opened.text) return encode(opened.stored);
  if (!opened.isOneLine || jsonError(text)) return encode(text.replaceAll('\n', opened.lineEnd));
  return encode(compactJson(text) + opened.stored.slice(opened.stored.trimEnd().length));
}

/** Returns the value as the editor shows it, or undefined if it is not text. */
export function textOf(entry: Entry | undefined): string | undefined {
  const editable = editableOf(entry);
  return editable.kind === 'text' ? editable.text : undefined;
}

/** False for a value that is binary or compressed, or was left out as too large. */
export function isText(entry: Entry): boolean {
  return entry.hasValue && !entry.contentEncoding && entry.toJSON().encoding !== 'base64';
}

/** Returns a short preview of the value for a table cell. */
export function previewOf(entry: Entry): string {
  return isText(entry) ? shortened(entry.text()) : `(${formatBytes(entry.size)})`;
}

export function shortened(text: string): string {
  return text.length > PREVIEW_MAX ? `${text.slice(0, PREVIEW_MAX)}…` : text;
}

/** Returns the stored bytes, even of a large value. */
export function blobOf(entry: Entry): Promise<Blob> {
  return new Response(entry.stream()).blob();
}

export function checkTags(tags: readonly Tag[]): void {
  const duplicate = tags.find(([name], at) => tags.findIndex(([other]) => other === name) < at);
  if (duplicate) throw new Error(`Two tags have the name ${duplicate[0]}. Remove or rename one.`);
}

/** A URL cannot have the path segments `.` and `..`, so some routes cannot name these keys. */
export function isUrlSafeKey(key: string): boolean {
  return key !== '.' && key !== '..';
}
