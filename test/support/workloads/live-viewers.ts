/** Live views of a prefix on the usual GraphQL libraries, each behind a connection that a test can cut. */
import { ApolloClient, gql, InMemoryCache } from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { type KeyEvent, LiveView, resuming, type WatchChange } from '@kvstore/client/graphql';
import { Client as Urql, subscriptionExchange } from '@urql/core';
import { createClient as createSseClient } from 'graphql-sse';
import { type Client, createClient, type Sink, type SubscribePayload } from 'graphql-ws';
import { setTimeout as sleep } from 'node:timers/promises';
import { Detour } from '../../../apps/gateway/test-support/detour.ts';

export const PREFIX = 'live/';

const query = `subscription ($from: BigInt) {
  watch(prefix: "${PREFIX}", current: true, fromRevision: $from) {
    revision snapshot { first last } events { type key text }
  }
}`;

type TextEvent = KeyEvent & { readonly text: string };
interface Data {
  readonly watch: WatchChange<TextEvent>;
}
type Receive = (data: Data | null | undefined, error: unknown) => void;

const TRANSPORTS = {
  ws: (address: string) => resuming(createClient, { url: `ws://${address}` }),
  sse: (address: string) =>
    resuming(createSseClient, { url: `http://${address}` }) as unknown as Client,
  /** This client subscribes again without a revision, and gets a snapshot each time. */
  plain: (address: string) =>
    createClient({
      url: `ws://${address}`,
      retryAttempts: Infinity,
      shouldRetry: () => true,
      retryWait: () => sleep(300),
    }),
};

const LIBRARIES = {
  apollo(client: Client, receive: Receive): void {
    new ApolloClient({ cache: new InMemoryCache(), link: new GraphQLWsLink(client) })
      .subscribe<Data>({ query: gql(query) })
      .subscribe(({ data, error }) => receive(data, error));
  },
  urql(client: Client, receive: Receive): void {
    const exchange = subscriptionExchange({
      forwardSubscription: (request) => ({
        subscribe: (sink) => ({
          unsubscribe: client.subscribe(request as SubscribePayload, sink as Sink),
        }),
      }),
    });
    new Urql({ url: '/graphql', exchanges: [exchange] })
      .subscription<Data>(query, {})
      .subscribe(({ data, error, hasNext }) => receive(hasNext ? data : undefined, error));
  },
  direct(client: Client, receive: Receive): void {
    client.subscribe<Data>(
      { query },
      {
        next: ({ data, errors }) => receive(data, errors),
        error: (error) => receive(undefined, error),
        complete: () => undefined,
      },
    );
  },
};

export type Transport = keyof typeof TRANSPORTS;

export class LiveViewer {
  readonly name: string;
  readonly detour: Detour;
  /** Every change outside a snapshot, as `key=text` or `-key`. */
  readonly changes: string[] = [];
  readonly errors: unknown[] = [];
  snapshotsBegun = 0;
  snapshotsCompleted = 0;
  readonly #view = new LiveView<TextEvent>();
  readonly #client: Client;

  private constructor(library: keyof typeof LIBRARIES, transport: Transport, detour: Detour) {
    this.name = `${library} over ${transport}`;
    this.detour = detour;
    this.#client = TRANSPORTS[transport](`127.0.0.1:${detour.port}/graphql`);
    LIBRARIES[library](this.#client, (data, error) => {
      if (error !== undefined) this.errors.push(error);
      else if (data) this.#apply(data.watch);
    });
  }

  /** One viewer for each library on each of the transports. */
  static async startAll(
    transports: readonly Transport[],
    pickGateway: () => string,
  ): Promise<LiveViewer[]> {
    const viewers: LiveViewer[] = [];
    for (const transport of transports) {
      for (const library of ['apollo', 'urql', 'direct'] as const) {
        const detour = await Detour.start(Number(new URL(pickGateway()).port));
        viewers.push(new LiveViewer(library, transport, detour));
      }
    }
    return viewers;
  }

  get texts(): Map<string, string> {
    return new Map(Array.from(this.#view.entries, ([key, { text }]) => [key, text]));
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#client.dispose()]);
    this.detour.end();
  }

  #apply(change: Data['watch']): void {
    const { snapshot, events } = change;
    this.#view.apply(change);
    if (snapshot?.first) this.snapshotsBegun++;
    if (snapshot?.last) this.snapshotsCompleted++;
    if (snapshot) return;
    for (const { type, key, text } of events)
      this.changes.push(type === 'PUT' ? `${key}=${text}` : `-${key}`);
  }
}
