/** The events that a watch delivers. */
import { Entry, type JsonEntry } from '../../model/entry.ts';

export interface PutEvent<Value = unknown> {
  readonly type: 'put';
  readonly key: string;
  /** The revision of the change. Events from one request share a revision. */
  readonly revision: number;
  readonly value: Value;
  readonly entry: Entry<Value>;
  /**
   * Set in a watch with `index` or `reverse`. Sorting by this opaque text, then by key, gives the
   * order of the query.
   */
  readonly order?: string;
  /** The previous entry, if the watch has the option `previous`. Undefined if the key did not exist. */
  readonly previous?: Entry<Value> | undefined;
}

export interface RemovalEvent<Value = unknown> {
  readonly type: 'delete' | 'expire';
  /** Set in a live query if the key still exists, but no longer matches or is beyond the limit. */
  readonly left?: true;
  readonly key: string;
  readonly revision: number;
  readonly previous?: Entry<Value> | undefined;
}

export type WatchEvent<Value = unknown> = PutEvent<Value> | RemovalEvent<Value>;

/** The events of one revision, or of one snapshot. They lead from one state of the store to a later one. */
export interface WatchBatch<Value = unknown> {
  /**
   * The revision of the later state. Save it together with what you make of the events. A watch with
   * it as `fromRevision` begins with the next batch.
   */
  readonly revision: number;
  /** Set if the events have all existing entries. Drop the keys that you have before you apply them. */
  readonly reset?: true;
  readonly events: readonly WatchEvent<Value>[];
}

export interface JsonEvent extends JsonEntry {
  readonly type: WatchEvent['type'];
  readonly previous?: JsonEntry;
  readonly order?: string;
  readonly left?: boolean;
}

/** The approximate memory of the keys and values. */
export function bytesOf(events: readonly Omit<JsonEvent, 'type'>[]): number {
  let bytes = 0;
  for (const { key, value = '', previous } of events)
    bytes += key.length + value.length + (previous?.value?.length ?? 0);
  return bytes;
}

export function eventOf(json: JsonEvent, revision: number): WatchEvent {
  const { type, key, previous, order, left } = json;
  const previousField = previous && { previous: new Entry(previous) };
  if (type !== 'put') return { type, key, revision, ...previousField, ...(left && { left }) };
  return putEvent(new Entry(json), revision, previousField, order);
}

/** Returns the event with its omitted large values filled in. */
export async function withLoadedValues<Value>(
  event: WatchEvent<Value>,
  loadValue: (entry: Entry) => Promise<Entry>,
): Promise<WatchEvent<Value>> {
  const { previous } = event;
  const previousField = previous && { previous: (await loadValue(previous)) as Entry<Value> };
  if (event.type !== 'put') return { ...event, ...previousField };
  const entry = (await loadValue(event.entry)) as Entry<Value>;
  return putEvent(entry, event.revision, previousField, event.order);
}

export function hasAllValues(event: WatchEvent): boolean {
  return event.previous?.hasValue !== false && (event.type !== 'put' || event.entry.hasValue);
}

export function putEvent<Value>(
  entry: Entry<Value>,
  revision: number,
  previousField?: Pick<PutEvent<Value>, 'previous'>,
  order?: string,
): PutEvent<Value> {
  return {
    type: 'put',
    key: entry.key,
    revision,
    entry,
    // A getter, so that a value with invalid JSON throws when it is read, instead of ending the
    // watch.
    get value() {
      return entry.value;
    },
    ...previousField,
    ...(order !== undefined && { order }),
  };
}
