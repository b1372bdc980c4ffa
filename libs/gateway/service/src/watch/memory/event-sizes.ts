/** Measures watch events before they are encoded, so that their memory can be reserved first. */
import { isUtf8 } from 'node:buffer';
import type { KvEntry, WatchedChange, WatchedRevision } from '@kvstore/cluster-client';
import { Limits } from '@kvstore/contract';

/**
 * Size totals for a set of events. An entry here is a key's value with its attributes, not a log
 * entry. An event that also carries the key's previous entry counts as two events.
 */
export class EventSizes {
  events = 0;
  /** Events that have a value. */
  entries = 0;
  /** Bytes of names, values and attributes. */
  rawBytes = 0;
  /** The JSON size of namespaces and keys, and of a live query's extra field (see `add`). */
  nameJsonBytes = 0;
  valueJsonBytes = 0;
  /** Bytes of tags and content types in JSON. */
  attributeJsonBytes = 0;

  add({ namespace, key, order, left }: WatchedChange, entry: KvEntry | undefined): this {
    // An event of a live query (a watch of an index) has one extra field: `left` if the key has
    // left the result, or else its sort key, `order`.
    const hasLiveField = order !== undefined || left;
    const liveBytes = hasLiveField ? LIVE_FIELD_BYTES + (order?.length ?? 0) : 0;
    this.events += 1;
    this.rawBytes += namespace.length + key.length + liveBytes;
    this.nameJsonBytes += namespace.length + escapedLength(key, REPLACEMENT_BYTES) + liveBytes;
    if (entry === undefined) return this;
    const { value, tags, contentType } = entry;
    // JSON escaping at most doubles the length of a content type.
    const attributes =
      2 * contentType.length + (tags.length === 0 ? 0 : Buffer.byteLength(JSON.stringify(tags)));
    this.entries += 1;
    this.rawBytes += value.length + attributes;
    this.valueJsonBytes += jsonLengthOf(value);
    this.attributeJsonBytes += attributes;
    return this;
  }

  /** The memory of the events before they are encoded. */
  get heapBytes(): number {
    return this.rawBytes + OBJECT_BYTES * (this.events + this.entries);
  }
}

/** How a protocol encodes events. */
export interface MessageFormat {
  /**
   * Watches of the same range share their encoded messages if their formats have the same name.
   * Undefined if this watch does not share messages.
   */
  readonly name: string | undefined;
  /** The protocol's own limit on a message. */
  readonly bytesMax?: number;
  /** Returns an upper bound on the encoded size of the events. */
  bytesOf(sizes: EventSizes): number;
}

/** The estimated heap overhead of one event or entry. */
const OBJECT_BYTES = 224;
/** The length of the longest JSON escape for one byte, such as `\u0000`. */
const ESCAPE_BYTES = 6;
/** The UTF-8 size of U+FFFD, which replaces each byte of a key that is not valid UTF-8. */
const REPLACEMENT_BYTES = 3;
/** The size of `,"left":true`, which is also enough for `,"order":""` without its text. */
const LIVE_FIELD_BYTES = 12;
const NEWLINE = 0x0a;
const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const FIRST_NON_ASCII = 0x80;
const ATTRIBUTE_JSON_MAX = 32 * 1024;
/** The bytes taken by field names, numbers and times. */
const OVERHEAD = { json: { event: 80, entry: 340 }, protobuf: { event: 28, entry: 96 } } as const;

export const LARGEST_ENTRY: EventSizes = Object.assign(new EventSizes(), {
  events: 1,
  entries: 1,
  rawBytes: Limits.keyBytesMax + Limits.inlineBytesMax + ATTRIBUTE_JSON_MAX,
  nameJsonBytes: ESCAPE_BYTES * Limits.keyBytesMax,
  valueJsonBytes: ESCAPE_BYTES * Limits.inlineBytesMax,
  attributeJsonBytes: ATTRIBUTE_JSON_MAX,
});

export const JSON_FORMAT: MessageFormat = {
  name: 'json',
  bytesOf: ({ events, entries, nameJsonBytes, valueJsonBytes, attributeJsonBytes }) =>
    events * OVERHEAD.json.event +
    entries * OVERHEAD.json.entry +
    nameJsonBytes +
    valueJsonBytes +
    attributeJsonBytes,
};

export const PROTOBUF_FORMAT: MessageFormat = {
  name: 'protobuf',
  bytesMax: Limits.valueBytesMax,
  bytesOf: ({ events, entries, rawBytes }) =>
    events * OVERHEAD.protobuf.event + entries * OVERHEAD.protobuf.entry + rawBytes,
};

export function sizesOf({ changes }: WatchedRevision): EventSizes {
  const sizes = new EventSizes();
  for (const change of changes)
    sizes.add(change, change.record.kind === 'value' ? change.record : undefined);
  return sizes;
}

/** An upper bound on the length of a value in JSON, as text or in base64. */
export function jsonLengthOf(value: Uint8Array): number {
  return isUtf8(value) ? escapedLength(value, 1) : 4 * Math.ceil(value.length / 3);
}

/**
 * An upper bound on the length of `bytes` inside a JSON string. Each non-ASCII byte counts as
 * `nonAsciiBytes`.
 */
function escapedLength(bytes: Uint8Array, nonAsciiBytes: number): number {
  let length = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] as number;
    if (byte < SPACE) length += byte === NEWLINE ? 2 : ESCAPE_BYTES;
    else if (byte >= FIRST_NON_ASCII) length += nonAsciiBytes;
    else length += byte === QUOTE || byte === BACKSLASH ? 2 : 1;
  }
  return length;
}
