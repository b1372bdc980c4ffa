/** Shows how keys change: short values on the key's line, and others as a diff below it. */
import { isUtf8 } from 'node:buffer';
import type { Content } from '@kvstore/client/folders';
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

export function changeRow({ key, before, after }: ShownChange): Row {
  const change = before === undefined ? 'create' : after === undefined ? 'delete' : 'update';
  return { change, key, before: before && contentRow(before), after: after && contentRow(after) };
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

async function unescapedLines({ key, before, after }: ShownChange): Promise<string[]> {
  const head = `${before === undefined ? '+' : after === undefined ? '-' : '~'} ${key}`;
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

function attributeChanges(before: Content, after: Content): string[] {
  const attributesOf = ({
    contentType,
    contentEncoding,
    tags = before.tags,
    expiresAt,
  }: Content) => ({
    type: contentType,
    compression: contentEncoding ?? 'none',
    tags: JSON.stringify(tags ?? {}),
    expiry: expiresAt?.toISOString() ?? 'none',
  });
  const now: Readonly<Record<string, string>> = attributesOf(after);
  return Object.entries(attributesOf(before))
    .filter(([name, value]) => value !== now[name])
    .map(([name, value]) => `${name} ${value} -> ${now[name]}`);
}

function isText({ bytes, contentEncoding }: Content): boolean {
  return contentEncoding === undefined && isUtf8(bytes);
}

function isJson({ contentType }: Content): boolean {
  return /[/+]json\s*(;|$)/i.test(contentType);
}

/** Text has quotes, which tell `"80"` from `80`. */
function inlineOf(content: Content): string {
  if (!isText(content)) return `<${content.bytes.length} bytes>`;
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
