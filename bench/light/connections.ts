/** Gets and puts of JSON documents over REST, GraphQL, or the usual client of a store. */
import { restSender } from '../load/calls.ts';
import { openStore } from '../programs/stores.ts';
import type { RestRequest } from '../systems/dialect.ts';
import { graphqlData, graphqlValues } from '../systems/graphql-dialect.ts';
import type { System } from '../systems/system.ts';
import type { Protocol } from './works.ts';

export interface Connection {
  /** Resolves to the parsed document. */
  get(key: string): Promise<unknown>;
  /** Writes the document with this index, and resolves to the revision of the write. */
  put(key: string, documentIndex: number): Promise<number>;
  close(): Promise<void> | void;
}

/** `documents` are the parsed values of the system's dialect. */
export function connect(
  system: System,
  protocol: Protocol,
  documents: readonly object[],
  callers: number,
): Promise<Connection> {
  if (protocol === 'client') return connectClient(system, documents);
  return connectHttp(system, protocol, callers);
}

async function connectClient(system: System, documents: readonly object[]): Promise<Connection> {
  const client = system.name === 'etcd' ? 'etcd3' : 'kvstore';
  const { http } = await system.endpoints();
  // Our client shares the connections of `fetch` by origin, and the benchmark's status requests have
  // moved those off the fast path (ADR 12). Another name gives the client its own.
  const address = client === 'kvstore' ? http.replace('127.0.0.1', 'localhost') : http;
  const store = await openStore({ client, address });
  return {
    get: (key) => store.get(key),
    put: async (key, index) => revisionOf(await store.put(key, documents[index] as object)),
    close: () => store.close(),
  };
}

async function connectHttp(
  system: System,
  protocol: Protocol,
  callers: number,
): Promise<Connection> {
  const { dialect } = system;
  const { send, close } = await restSender(system, callers);
  const graphql = protocol === 'graphql' ? dialect.graphql?.bind(dialect) : undefined;
  if (graphql === undefined) {
    return {
      async get(key) {
        const [value] = dialect.restValues('get', await send(dialect.rest('get', key)));
        return value && parse(value);
      },
      put: async (key, index) =>
        revisionOf(parse(await send(withValue(dialect.rest('put', key), index)))),
      close,
    };
  }
  return {
    async get(key) {
      const [value] = graphqlValues(await send(graphql('get', key)));
      return value && parse(value);
    },
    put: async (key, index) =>
      revisionOf(graphqlData(await send(withValue(graphql('put', key), index))).put),
    close,
  };
}

/** Fixes the value of a put, which would otherwise be chosen at random. */
function withValue(request: RestRequest, index: number): RestRequest {
  return { ...request, fillings: request.fillings?.slice(index, index + 1) ?? [] };
}

/** etcd names the revision in a header. Returns NaN if the answer has none. */
function revisionOf(answer: unknown): number {
  const { revision, header } = answer as { revision?: unknown; header?: { revision?: unknown } };
  return Number(revision ?? header?.revision);
}

function parse(json: Buffer): unknown {
  return JSON.parse(json.toString());
}
