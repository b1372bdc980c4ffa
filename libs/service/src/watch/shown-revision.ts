/**
 * A revision in the form of each watch protocol. Each form is built once for all watchers of a
 * range.
 */
import {
  type Change as ShownChange,
  type Draft,
  encodeJson,
  encodeMessage,
  streamOf,
  type WatchResponse,
} from '@kvstore/api';
import type { KvEntry, WatchedRevision } from '@kvstore/cluster-client';
import type { Change } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { entryOf, tagsOf, decodeKey } from '../operations/entry.ts';

const { reply } = streamOf('Watch');

/** The entries before each change of a revision, for watchers that want them. */
export type Before = readonly (KvEntry | undefined)[];

export function eventsOf(
  { changes }: Pick<WatchedRevision, 'changes'>,
  before?: Before,
): readonly Draft<ShownChange>[] {
  return changes.map((change, at) => eventOf(change, before?.[at]));
}

export function eventOf({ namespace, key, record }: Change, before?: KvEntry): Draft<ShownChange> {
  const name = decodeKey(key);
  const previous = before && entryOf(namespace, name, before);
  const { modRevision } = record;
  if (record.kind === 'tombstone') {
    return { type: record.cause, namespace, key: name, mod_revision: modRevision, previous };
  }
  return {
    type: 'put',
    namespace,
    key: name,
    ...(record.chunks === undefined
      ? { value: record.value }
      : { omitted_bytes: record.chunks.bytes }),
    content_type: record.contentType,
    content_encoding: record.contentEncoding,
    tags: tagsOf(record),
    version: record.version,
    create_revision: record.createRevision,
    mod_revision: modRevision,
    expires_at: record.expiresAt,
    previous,
  };
}

export function jsonOf(revision: Revision, events: readonly Draft<ShownChange>[]): string {
  return encodeJson(reply, { revision, events });
}

export function messageOf(revision: Revision, events: readonly Draft<ShownChange>[]): Buffer {
  return encodeMessage(reply, { revision, events });
}

export const asJson = (watched: WatchedRevision): string => encodeJson(reply, responseOf(watched));
export const asMessage = (watched: WatchedRevision): Buffer =>
  encodeMessage(reply, responseOf(watched));

function responseOf(watched: WatchedRevision): Draft<WatchResponse> {
  return { revision: watched.revision, events: eventsOf(watched), snapshot: watched.snapshot };
}
