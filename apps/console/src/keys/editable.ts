/**
 * Values as the text of an editor.
 *
 * Invariant: what is not changed in the editor is written as it was. A value for which that cannot hold is not editable.
 */
import type { Entry, PutOptions } from '@kvstore/client';

export type Editable =
  /** `text` has line feeds alone, as a text area does. */
  | { readonly kind: 'text'; readonly text: string; readonly lineEnd: string }
  | { readonly kind: 'fixed'; readonly why: string };

export function editableOf(entry: Entry | undefined): Editable {
  if (entry === undefined) return { kind: 'text', text: '', lineEnd: '\n' };
  if (!entry.hasValue) return { kind: 'fixed', why: 'It is too large to show.' };
  if (entry.contentEncoding !== undefined) {
    return { kind: 'fixed', why: `It is packed with ${entry.contentEncoding}.` };
  }
  if (entry.toJSON().encoding === 'base64') return { kind: 'fixed', why: 'It is no text.' };
  const stored = entry.text();
  const text = stored.replaceAll(/\r\n?/g, '\n');
  const lineEnd = ['\n', '\r\n', '\r'].find((end) => text.replaceAll('\n', end) === stored);
  if (lineEnd === undefined) return { kind: 'fixed', why: 'It has line ends of several kinds.' };
  return { kind: 'text', text, lineEnd };
}

export function bytesOf(text: string, { lineEnd }: { readonly lineEnd: string }): Uint8Array {
  return new TextEncoder().encode(text.replaceAll('\n', lineEnd));
}

/** Of a write that replaces just this entry, and keeps its tags and its end. Undefined: of one that makes the key. */
export function replacing(entry: Entry | undefined): PutOptions {
  if (entry === undefined) return { ifRevision: 0 };
  const { key, revision: ifRevision, tags, lease, expiresAt } = entry;
  if (lease) return { ifRevision, tags, lease };
  if (expiresAt === undefined) return { ifRevision, tags };
  const leftSeconds = Math.max(1, Math.ceil((expiresAt.getTime() - Date.now()) / 1_000));
  return { ifRevision, tags, ttl: isInUrl(key) ? 'keep' : leftSeconds };
}

/** A URL has no segments `.` and `..`, so some routes cannot name these keys. */
export function isInUrl(key: string): boolean {
  return key !== '.' && key !== '..';
}
