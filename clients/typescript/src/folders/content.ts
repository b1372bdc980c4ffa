/** What a key holds, apart from its versions and times. */
import type { Entry } from '../model/entry.ts';

export interface Content {
  readonly bytes: Uint8Array;
  readonly contentType: string;
  readonly contentEncoding?: string | undefined;
  /** If undefined, a key keeps the tags that it has. */
  readonly tags?: Readonly<Record<string, string>> | undefined;
  readonly expiresAt?: Date | undefined;
}

/** A put gives a time to live, not a time, so it cannot hit an earlier expiry exactly. */
const EXPIRY_TOLERANCE_MS = 5_000;

/** Reads the value if the entry has left it out. */
export async function loadContent(entry: Entry): Promise<Content> {
  const { contentType, contentEncoding, tags, expiresAt } = entry;
  const bytes = entry.hasValue ? entry.bytes() : await new Response(entry.stream()).bytes();
  return { bytes, contentType, contentEncoding, tags, expiresAt };
}

export function isSameContent(stored: Content, wanted: Content): boolean {
  return (
    stored.contentType === wanted.contentType &&
    stored.contentEncoding === wanted.contentEncoding &&
    isSameExpiry(stored.expiresAt, wanted.expiresAt) &&
    (wanted.tags === undefined || hasSameMembers(stored.tags ?? {}, wanted.tags)) &&
    stored.bytes.length === wanted.bytes.length &&
    stored.bytes.every((byte, at) => byte === wanted.bytes[at])
  );
}

function isSameExpiry(one: Date | undefined, other: Date | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return Math.abs(one.getTime() - other.getTime()) <= EXPIRY_TOLERANCE_MS;
}

function hasSameMembers(one: Record<string, string>, other: Record<string, string>): boolean {
  const names = Object.keys(one);
  return (
    names.length === Object.keys(other).length && names.every((name) => one[name] === other[name])
  );
}
