/** A state of a key as two texts that can be compared by line. */
import type { Entry } from '@kvstore/client';
import { formatBytes, formatTime } from '../parts/format.ts';
import { type Tag, textOf } from './editable.ts';

export interface KeyState {
  readonly value: string;
  readonly metadata: string;
}

export const ABSENT: KeyState = { value: '', metadata: '' };

export function storedState(entry: Entry, expiry = expiryOf(entry)): KeyState {
  return {
    value: textOf(entry) ?? `(${formatBytes(entry.size)}, of revision ${entry.revision})`,
    metadata: metadataOf(entry.contentType, Object.entries(entry.tags), expiry),
  };
}

export function expiryOf(entry: Entry | undefined): string {
  if (entry?.lease) return `lease ${entry.lease}`;
  return entry?.expiresAt ? `expires ${formatTime(entry.expiresAt)}` : 'time to live none';
}

export function metadataOf(contentType: string, tags: readonly Tag[], expiry: string): string {
  const tagLines = tags.map((tag) => `tag ${tag.join('=')}`).toSorted();
  return [`content type ${contentType}`, expiry, ...tagLines].join('\n');
}
