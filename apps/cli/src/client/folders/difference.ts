/** Shows how keys change: short values on the key's line, and others as a diff below it. */
import { isUtf8 } from 'node:buffer';
import type { Content } from '@kvstore/client/folders';
import { differingAttributes, type Attribute } from '@kvstore/client/states';
import { kindOfType, plural } from '@kvstore/std';
import { escapeControls } from '../../terminal.ts';
import type { Row } from '../output.ts';

export interface ShownChange {
  readonly key: string;
  readonly before: Content | undefined;
  readonly after: Content | undefined;
}

const INLINE_CHARS_MAX = 60;
const DIFF_MS_MAX = 1_000;
const CONTEXT_LINES = 2;
const INDENT = '    ';

/** The sides say only whether the key exists. */
type ChangedKey = { readonly key: string; readonly before: unknown; readonly after: unknown };

export function keyRow({ key, before, after }: ChangedKey): Row {
  const change = before === undefined ? 'create' : after === undefined ? 'delete' : 'update';
  return { change, key };
}

export function keyLine({ key, before, after }: ChangedKey): string {
  return `${before === undefined ? '+' : after === undefined ? '-' : '~'} ${escapeControls(key)}`;
}

export function changeRow(change: ShownChange): Row {
  const { before, after } = change;
  return {
    ...keyRow(change),
    before: before && contentRow(before),
    after: after && contentRow(after),
  };
}

function contentRow({ bytes, contentType, contentEncoding, tags = {}, expiresAt }: Content): Row {
  const encoding = isUtf8(bytes) ? undefined : 'base64';
  return {
    value: Buffer.from(bytes).toString(encoding),
    encoding,
    content_type: contentType,
    content_encoding: contentEncoding,
    tags: Object.keys(tags).length > 0 ? tags : undefined,
    expires_at: expiresAt,
  };
}

/** No key or value can add a line of its own, or move the cursor. */
export async function changeLines(change: ShownChange): Promise<string[]> {
  return (await unescapedLines(change)).map((line) => escapeControls(line));
}

async function unescapedLines(change: ShownChange): Promise<string[]> {
  const { before, after } = change;
  const head = keyLine(change);
  const notes = before && after ? attributeChanges(before, after) : [];
  const suffix = notes.length > 0 ? `  (${notes.join(', ')})` : '';
  const sides = [before, after].filter((side) => side !== undefined);
  const inline = sides.map(inlineOf);
  if (inline.every((text) => text.length <= INLINE_CHARS_MAX && !text.includes('\n')))
    return [`${head}  ${inline.join(' -> ')}${suffix}`];
  const lines = await diffOf(linesOf(before), linesOf(after));
  const isReformatted = lines.length === 0 && suffix === '';
  return [head + (isReformatted ? '  (formatting)' : suffix), ...lines.map((it) => INDENT + it)];
}

const ATTRIBUTE_TEXTS: Readonly<Record<Attribute, (content: Content) => string>> = {
  value: inlineOf,
  type: ({ contentType }) => contentType,
  compression: ({ contentEncoding }) => contentEncoding ?? 'none',
  tags: ({ tags }) => JSON.stringify(tags ?? {}),
  expiry: ({ expiresAt }) => expiresAt?.toISOString() ?? 'none',
  lease: ({ lease }) => String(lease ?? 'none'),
};

function attributeChanges(before: Content, after: Content): string[] {
  // The value has its own lines.
  return differingAttributes(before, after, true).map((name) => {
    const textOf = ATTRIBUTE_TEXTS[name];
    return `${name} ${textOf(before)} -> ${textOf(after)}`;
  });
}

function isText({ bytes, contentEncoding }: Content): boolean {
  return contentEncoding === undefined && isUtf8(bytes);
}

function isJson({ contentType }: Content): boolean {
  return kindOfType(contentType) === 'json';
}

/** Text has quotes, which tell `"80"` from `80`. */
function inlineOf(content: Content): string {
  if (!isText(content)) return `<${plural(content.bytes.length, 'byte')}>`;
  const text = Buffer.from(content.bytes).toString();
  return isJson(content) ? text : JSON.stringify(text);
}

function linesOf(content: Content | undefined): string {
  if (content === undefined) return '';
  if (!isText(content)) return `${inlineOf(content)}\n`;
  const text = Buffer.from(content.bytes).toString();
  return `${isJson(content) ? indented(text) : text}\n`;
}

/** Numbers keep their digits. */
function indented(json: string): string {
  const { rawJSON } = JSON as unknown as { readonly rawJSON: (text: string) => unknown };
  const keepDigits = (_name: string, value: unknown, context?: { source: string }): unknown =>
    typeof value === 'number' && context ? rawJSON(context.source) : value;
  try {
    return JSON.stringify(JSON.parse(json, keepDigits), undefined, 2);
  } catch {
    // The store does not check that a value fits its type.
    return json;
  }
}

async function diffOf(before: string, after: string): Promise<string[]> {
  // Imported lazily, because it costs start time.
  const { structuredPatch } = await import('diff');
  const options = { context: CONTEXT_LINES, timeout: DIFF_MS_MAX };
  const patch = structuredPatch('', '', before, after, undefined, undefined, options);
  if (patch === undefined) return ['the values differ too much for a diff: -o json prints both'];
  return patch.hunks.flatMap(({ lines }, at) => (at === 0 ? lines : ['…', ...lines]));
}
