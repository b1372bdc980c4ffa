/** A state of a key, as the console shows it in a difference. */
import type { Entry } from '@kvstore/client';
import { type Attribute, differingAttributes, type KeyState } from '@kvstore/client/states';
import { formatBytes, formatTime } from '../parts/format.ts';
import { textOf } from './editable.ts';

/** When a key ends. Without any member, it never does. */
export interface Lifetime extends Pick<KeyState, 'expiresAt' | 'lease'> {
  /** A time to live as the user has typed it. It begins with the write. */
  readonly ttl?: string | undefined;
}

export interface ShownState extends KeyState, Lifetime {
  /** The value as the editor shows it, or its size if it is not text. */
  readonly text: string;
  /** Equal for two states only if their values are. */
  readonly valueId: string;
}

/** Returns undefined for a key that does not exist, or was removed. */
export function stateOf(entry: Entry | undefined): ShownState | undefined {
  if (entry === undefined || entry.removed !== undefined) return undefined;
  const { contentType, contentEncoding, tags, expiresAt, lease, revision } = entry;
  const { value, encoding = 'utf8', checksum = revision } = entry.toJSON();
  const valueId = entry.hasValue ? `${encoding} ${value ?? ''}` : `large ${entry.size} ${checksum}`;
  const text = textOf(entry) ?? `(${formatBytes(entry.size)}, of revision ${revision})`;
  return { text, valueId, contentType, contentEncoding, tags, expiresAt, lease };
}

/** What a write changes. Of a new key that is everything, and of a removed one its value. */
export function changedAttributes(
  from: ShownState | undefined,
  to: ShownState | undefined,
): readonly Attribute[] {
  if (to === undefined) return from === undefined ? [] : ['value'];
  if (from === undefined) return ['value', 'type', 'compression', 'tags', 'expiry'];
  const differing = differingAttributes(from, to, from.valueId === to.valueId);
  return to.ttl === undefined || differing.includes('expiry')
    ? differing
    : [...differing, 'expiry'];
}

/** Describes the changed attributes of a state, apart from its value. */
export function attributeLines(
  state: ShownState | undefined,
  changed: readonly Attribute[],
): string {
  if (state === undefined) return '';
  const { contentType, contentEncoding, tags = {} } = state;
  const tagLines = Object.entries(tags).map((tag) => `tag ${tag.join('=')}`);
  return [
    changed.includes('type') && `content type ${contentType}`,
    changed.includes('compression') && contentEncoding && `compressed with ${contentEncoding}`,
    (changed.includes('expiry') || changed.includes('lease')) && lifetimeLine(state),
    ...(changed.includes('tags') ? tagLines.toSorted() : []),
  ]
    .filter(Boolean)
    .join('\n');
}

function lifetimeLine({ ttl = 'none', lease, expiresAt }: Lifetime): string {
  if (lease) return `lease ${lease}`;
  return expiresAt ? `expires ${formatTime(expiresAt)}` : `time to live ${ttl}`;
}
