/** etcd's Watch method: translates between etcd's messages and a `WatchStream`. */
import { errorRow, failure } from '@kvstore/contract';
import { cancelReasonOf } from '../errors.ts';
import type { EtcdKeyspace } from '../keyspace.ts';
import { keyValueOf } from '../kv/key-value.ts';
import * as m from '../messages.ts';
import type { EtcdRegistry } from '../registry.ts';
import { defaultMessage } from '../schema.ts';
import { storeSource } from './store-source.ts';
import type { CreateRequest, StreamOutput, StreamResponse, WatchEvent } from './watch-messages.ts';
import { WatchStream } from './watch-stream.ts';

const NO_ENTRY = defaultMessage(m.KeyValue);

export function serveWatch(registry: EtcdRegistry): void {
  registry.bidiStream('Watch', (stream) => {
    const output: StreamOutput = {
      connection: stream.connection,
      send: (response) => stream.send(responseOf(registry.keyspace, response)),
      // etcd clients resume a stream only if it ends with UNAVAILABLE and the message is not etcd's
      // "no leader". So every retryable failure is sent as UNAVAILABLE, with our own message.
      end: (why) =>
        stream.end(errorRow(why.code).retryable ? failure('UNAVAILABLE', why.detail) : why),
    };
    const source = storeSource(registry, stream.context);
    const watches = new WatchStream(source, output, (error) => stream.failureOf(error));
    stream.onDrain = () => watches.resume();
    stream.signal.addEventListener('abort', () => watches.close());
    return {
      onMessage({ create_request: create, cancel_request: cancel, progress_request: progress }) {
        if (create !== undefined) watches.receive(toCreateRequest(create));
        else if (cancel !== undefined) watches.receive({ kind: 'cancel', id: cancel.watch_id });
        else if (progress !== undefined) watches.receive({ kind: 'progress' });
      },
      // The stream's watches continue after the client has finished sending.
      onHalfClose: () => undefined,
    };
  });
}

function toCreateRequest(request: m.WatchCreateRequest): CreateRequest {
  return {
    kind: 'create',
    id: request.watch_id,
    key: request.key,
    rangeEnd: request.range_end,
    startRevision: request.start_revision,
    withPuts: !request.filters.includes(m.WatchFilter.NOPUT),
    withDeletes: !request.filters.includes(m.WatchFilter.NODELETE),
    withPrevious: request.prev_kv,
    withProgress: request.progress_notify,
    allowsFragments: request.fragment,
  };
}

function responseOf(keyspace: EtcdKeyspace, response: StreamResponse): m.WatchResponse {
  const { cancelReason: reason } = response;
  return {
    header: keyspace.header(response.revision),
    watch_id: response.id,
    created: response.isCreated,
    canceled: response.isCanceled,
    compact_revision: response.compactRevision,
    cancel_reason: typeof reason === 'object' ? cancelReasonOf(reason) : reason,
    fragment: response.isFragment,
    events: response.events?.map(eventOf),
  };
}

function eventOf({ key, record, previous }: WatchEvent): m.WatchEvent {
  const isPut = record.kind === 'value';
  return {
    type: isPut ? m.EventType.PUT : m.EventType.DELETE,
    kv: isPut ? keyValueOf(key, record) : { ...NO_ENTRY, key, mod_revision: record.modRevision },
    prev_kv: previous && keyValueOf(key, previous),
  };
}
