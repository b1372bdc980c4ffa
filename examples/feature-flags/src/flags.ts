/** Feature flags in KVStore. A flag is a key below `flags/`, and is on if its value is the JSON `true`. */
import {
  ApolloClient,
  ApolloLink,
  CombinedGraphQLErrors,
  gql,
  HttpLink,
  InMemoryCache,
  type TypedDocumentNode,
} from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { OperationTypeNode } from 'graphql';
import { createClient } from 'graphql-ws';
import { type KeyEvent, LiveView, resuming, type WatchChange } from 'kvstore/client/graphql';

const PREFIX = 'flags/';

interface FlagEvent extends KeyEvent {
  readonly json: unknown;
}

const WATCH: TypedDocumentNode<{ watch: WatchChange<FlagEvent> }, { prefix: string }> = gql`
  subscription Flags($prefix: String!, $from: BigInt) {
    watch(prefix: $prefix, current: true, fromRevision: $from) {
      revision
      snapshot {
        first
        last
      }
      events {
        type
        key
        json
      }
    }
  }
`;
const PUT = gql`
  mutation PutFlag($input: PutInput!) {
    put(input: $input) {
      revision
    }
  }
`;
const DELETE = gql`
  mutation DeleteFlag($key: String!) {
    delete(input: { key: $key }) {
      revision
    }
  }
`;

export interface FlagListener {
  flags(flags: ReadonlyMap<string, boolean>): void;
  connection(isLive: boolean): void;
  /** The subscription has ended for good, for example because a permission is missing. */
  failed(message: string): void;
}

export class Flags {
  readonly #apollo: ApolloClient;

  constructor(uri: string, listener: FlagListener) {
    const url = uri.replace(/^http/, 'ws');
    const socket = resuming(createClient, { url }, { onRetry: () => listener.connection(false) });
    const link = ApolloLink.split(
      ({ operationType }) => operationType === OperationTypeNode.SUBSCRIPTION,
      new GraphQLWsLink(socket),
      new HttpLink({ uri }),
    );
    this.#apollo = new ApolloClient({ cache: new InMemoryCache(), link });
    this.#watch(listener);
  }

  /** Fails if the flag exists. */
  async add(name: string): Promise<void> {
    const input = { key: PREFIX + name, json: false, conditions: { exists: false } };
    try {
      await this.#apollo.mutate({ mutation: PUT, variables: { input } });
    } catch (error) {
      const code = CombinedGraphQLErrors.is(error) && error.errors[0]?.extensions?.['code'];
      throw code === 'CONDITION_FAILED' ? new Error(`The flag ${name} already exists.`) : error;
    }
  }

  set(name: string, isOn: boolean): Promise<unknown> {
    const input = { key: PREFIX + name, json: isOn };
    return this.#apollo.mutate({ mutation: PUT, variables: { input } });
  }

  remove(name: string): Promise<unknown> {
    return this.#apollo.mutate({ mutation: DELETE, variables: { key: PREFIX + name } });
  }

  #watch(listener: FlagListener): void {
    const view = new LiveView<FlagEvent>();
    const results = this.#apollo.subscribe({ query: WATCH, variables: { prefix: PREFIX } });
    results.subscribe(({ data, error }) => {
      if (error) listener.failed(error.message);
      if (!data) return;
      listener.connection(true);
      if (view.apply(data.watch)) listener.flags(flagsOf(view));
    });
  }
}

function flagsOf({ entries }: LiveView<FlagEvent>): ReadonlyMap<string, boolean> {
  return new Map(
    Array.from(entries, ([key, { json }]) => [key.slice(PREFIX.length), json === true]),
  );
}
