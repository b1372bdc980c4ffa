/** Encodes a change feed event as CloudEvents 1.0 JSON. `data` has the same shape as a watch event. */
import { encodeJson, isoTime, type MessageSchema, operationOf } from '@kvstore/api';
import type { FeedEvent } from '../../feed/api/index.ts';
import type { SinkEvent } from './destinations/destination.ts';

const CHANGE_SCHEMA = operationOf('Changes').reply.byName.get('changes')?.type as MessageSchema;

/** `cluster` is the name of the cluster. */
export function cloudEventOf(event: FeedEvent, cluster: string): SinkEvent {
  const { id, time, ...data } = event;
  const { type, namespace, key } = event;
  const subjectField =
    namespace === '' ? '' : `"subject":${JSON.stringify(`${namespace}/${key}`)},`;
  const timeField = typeof time === 'number' ? `"time":"${isoTime(time)}",` : '';
  const head = `"specversion":"1.0","id":"${id}","source":"/kvstore/${cluster}","type":"kvstore.${type}"`;
  const json = `{${head},${subjectField}${timeField}"data":${encodeJson(CHANGE_SCHEMA, data)}}`;
  // Keys that are not UTF-8 may decode to the same text, so their base64 form is appended.
  // Otherwise a compacted Kafka topic, which keeps one record per key, would lose one of them.
  const uniqueKey = event.key_base64 ? `${key}/${event.key_base64}` : key;
  return { id, type, namespace, key: uniqueKey, json };
}

/**
 * Returns the event without its value, for a receiver with a smaller size limit. Returns undefined
 * if there is no value to omit.
 */
export function withoutValue(event: FeedEvent): FeedEvent | undefined {
  const { value, ...others } = event;
  return value?.length ? { ...others, omitted_bytes: value.length } : undefined;
}
