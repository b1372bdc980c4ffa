/** Watchers with previous values in every protocol. They drop what they read. */
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import type { ClientReadableStream } from '@grpc/grpc-js';
import { eventually } from '@kvstore/testing';
import { base64, type Clients, etcdPost, etcdRange } from './clients.ts';
import { PREFIX } from './contents.ts';
import { graphqlPost } from './graphql-request.ts';
import { openHttp } from './http-request.ts';

/** A watcher that has seen this key has seen all changes before it. Base64 has no padding for its length. */
const LAST_KEY = `${PREFIX}the-last-key-here-1`;
const TAIL_BYTES = 400;
const SUBSCRIPTION = `subscription { watch(prefix: "${PREFIX}", previous: true) { events { key previous { text } } } }`;
const CREATE = { create_request: { ...etcdRange(PREFIX), prev_kv: true } };

const OPENERS = {
  REST: ({ addresses }) =>
    openHttp(addresses.rest, { method: 'GET', target: `/api/v1/watch/${PREFIX}?previous=true` }),
  // Refused in scenes without indexes.
  'live query': ({ addresses }) =>
    openHttp(addresses.rest, {
      method: 'GET',
      target: `/api/v1/watch/${PREFIX}?previous=true&index=tags-0`,
    }),
  GraphQL: ({ addresses }) =>
    openHttp(
      addresses.rest,
      graphqlPost(JSON.stringify({ query: SUBSCRIPTION }), 'text/event-stream'),
    ),
  gRPC: (clients) => begun(clients.watch({ prefix: PREFIX, previous: true })),
  'etcd gRPC': (clients) => begun(clients.streamEtcd('Watch', CREATE)),
  'etcd JSON': ({ addresses }) => openHttp(addresses.etcd, etcdPost('Watch', CREATE)),
  // An observer sends nothing until there is a leader.
  'etcd Observe': async (clients) =>
    cancelledOnClose(clients.streamEtcd('Observe', { name: base64(PREFIX.slice(0, -1)) })),
} satisfies Readonly<Record<string, (clients: Clients) => Promise<Readable>>>;

export type WatchKind = keyof typeof OPENERS;
export const WATCH_KINDS = Object.keys(OPENERS) as readonly WatchKind[];

async function begun(stream: ClientReadableStream<Buffer>): Promise<Readable> {
  await once(stream, 'metadata');
  return cancelledOnClose(stream);
}

function cancelledOnClose(stream: ClientReadableStream<Buffer>): Readable {
  return stream.once('close', () => stream.cancel());
}

/**
 * Runs `work`, which must delete all keys, while watchers are open. Each watcher must then have
 * received all changes, or have been ended by the store. Returns the outcome of each watcher.
 */
export async function whileWatching(
  clients: Clients,
  kinds: readonly WatchKind[],
  work: () => Promise<unknown>,
): Promise<readonly string[]> {
  const watchers: Watcher[] = [];
  const states = () =>
    watchers.map(({ end, bytes }, i) => `${kinds[i]}: ${end ?? 'waiting'} (${bytes} bytes)`);
  try {
    for (const kind of kinds) watchers.push(new Watcher(await OPENERS[kind](clients)));
    await work();
    await clients.require('Put', { key: LAST_KEY, value: '{"tags":["last"]}' });
    await eventually(
      () => states().join('\n'),
      () => watchers.every(({ end }) => end !== undefined),
      300_000,
    );
    await clients.require('Delete', { key: LAST_KEY });
    return states();
  } finally {
    for (const { stream } of watchers) stream.destroy();
  }
}

class Watcher {
  readonly stream: Readable;
  bytes = 0;
  end: string | undefined;
  #tail = Buffer.alloc(0);

  constructor(stream: Readable) {
    this.stream = stream;
    stream.on('data', (chunk: Buffer) => this.#read(chunk));
    stream.on('error', (error) => (this.end ??= `ended by ${error.message}`));
    stream.on('end', () => (this.end ??= `ended after ${this.#tail.toString()}`));
  }

  #read(chunk: Buffer): void {
    const seen = Buffer.concat([this.#tail, chunk]);
    this.bytes += chunk.length;
    this.#tail = seen.subarray(-TAIL_BYTES);
    if (seen.includes(LAST_KEY) || seen.includes(base64(LAST_KEY))) this.end ??= 'complete';
    // etcd's API cancels a watch by a message, and leaves its stream open.
    else if (this.#tail.includes('etcdserver:'))
      this.end ??= `cancelled by ${this.#tail.toString()}`;
  }
}
