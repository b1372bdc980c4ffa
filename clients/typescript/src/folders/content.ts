/** What a key holds, apart from its versions and times. */
import type { Entry } from '../model/entry.ts';
import type { KeyState } from '../states/index.ts';

export interface Content extends KeyState {
  readonly bytes: Uint8Array;
}

/** Reads the value if the entry has left it out. */
export async function loadContent(entry: Entry): Promise<Content> {
  const { contentType, contentEncoding, tags, expiresAt, lease } = entry;
  const bytes = entry.hasValue ? entry.bytes() : await new Response(entry.stream()).bytes();
  return { bytes, contentType, contentEncoding, tags, expiresAt, lease };
}

/** Reads a value that the entry has left out only if the sizes are equal. */
export async function hasValue(entry: Entry, bytes: Uint8Array): Promise<boolean> {
  if (entry.size !== bytes.length) return false;
  return (await loadContent(entry)).bytes.every((byte, at) => byte === bytes[at]);
}
