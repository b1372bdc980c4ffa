/** One connection with one watch, in each protocol. It does not reconnect. */
import { get } from 'node:http';
import { createInterface } from 'node:readline';
import { Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { GrpcTestClient } from '../../test-support/grpc-client.ts';

export interface Request {
  readonly prefix?: string;
  readonly key?: string;
  readonly current?: boolean;
  readonly previous?: boolean;
  readonly from?: number;
  readonly authorization?: string;
  readonly lease?: number;
  readonly lease_only?: boolean;
  readonly limit?: number;
  readonly reverse?: boolean;
  readonly live?: {
    readonly index?: string;
    readonly eq?: readonly string[];
    readonly from?: string;
    readonly to?: string;
  };
}

export interface Message {
  /** With server-sent events, this is the event id. */
  readonly revision: number;
  readonly events?: readonly {
    readonly type: string;
    readonly key: string;
    readonly version?: number;
    readonly order?: string | null;
    readonly left?: boolean;
    readonly previous?: object | null | undefined;
  }[];
  readonly snapshot?: { readonly first?: boolean; readonly last?: boolean } | null;
}

type JsonMessage = Message & { readonly code?: string; readonly id?: number };

interface Receiver {
  message(message: Message): void;
  /** Called with an error code, a close code or a status, possibly more than once. */
  end(why: string): void;
  /** Called when a stream of server-sent events closes. */
  closed?(): void;
}

export interface Ports {
  readonly httpPort: number;
  readonly grpcPort: number;
}

/** Returns a function that disconnects. */
type Connect = (
  harness: { readonly gateway: Ports },
  request: Request,
  receiver: Receiver,
) => () => void;

const sse: Connect = (
  { gateway },
  { prefix = '', from, authorization, live, ...rest },
  receiver,
) => {
  const query = Object.entries({ ...rest, ...live }).flatMap(([name, values]) =>
    [values].flat().map((value) => `${name}=${encodeURIComponent(value)}`),
  );
  const path = `/api/v1/watch/${prefix}?${query.join('&')}`;
  const headers: Record<string, string> = authorization === undefined ? {} : { authorization };
  if (from !== undefined) headers['last-event-id'] = String(from);
  const request = get({ port: gateway.httpPort, path, headers, agent: false }, (response) => {
    if (response.statusCode !== 200) receiver.end(`status ${response.statusCode}`);
    let revision = NaN;
    createInterface(response)
      .on('error', () => undefined)
      .on('line', (line) => {
        if (line.startsWith('id: ')) revision = Number.parseInt(line.slice(4), 10);
        if (!line.startsWith('data: ')) return;
        const data = JSON.parse(line.slice(6)) as JsonMessage;
        if (data.code === undefined) receiver.message({ ...data, revision });
        else receiver.end(data.code);
      });
  });
  request.on('error', () => undefined).on('close', () => receiver.closed?.());
  return () => request.destroy();
};

const websocket: Connect = ({ gateway }, { from, authorization, live, ...rest }, receiver) => {
  const headers = authorization === undefined ? {} : { authorization };
  const socket = new WebSocket(`ws://127.0.0.1:${gateway.httpPort}/api/v1/watch`, [], { headers });
  socket
    .on('open', () =>
      socket.send(
        JSON.stringify({ op: 'subscribe', id: 1, from_revision: from, ...rest, ...live }),
      ),
    )
    .on('error', () => undefined)
    .on('close', (code) => receiver.end(`close ${code}`))
    .on('message', (text: Buffer) => {
      const data = JSON.parse(text.toString()) as JsonMessage;
      if (data.code === undefined) receiver.message(data);
      else if (data.id !== undefined) receiver.end(data.code);
    });
  return () => socket.terminate();
};

const QUERY = `subscription ($prefix: String, $key: String, $current: Boolean, $previous: Boolean, $after: BigInt,
  $lease: BigInt, $lease_only: Boolean, $index: String, $eq: [String!], $from: String, $to: String,
  $limit: Int, $reverse: Boolean) {
  watch(prefix: $prefix, key: $key, current: $current, previous: $previous, fromRevision: $after,
    lease: $lease, leaseOnly: $lease_only, index: $index, eq: $eq, from: $from, to: $to,
    limit: $limit, reverse: $reverse) {
    revision snapshot { first last } events { type key version order left previous { key } }
  }
}`;

const graphql: Connect = ({ gateway }, { authorization, from: after, live, ...rest }, receiver) => {
  const variables = { after, ...rest, ...live };
  const client = createClient({
    url: `ws://127.0.0.1:${gateway.httpPort}/graphql`,
    webSocketImpl: WebSocket,
    connectionParams: { authorization },
    retryAttempts: 0,
  });
  return client.subscribe<{ readonly watch: Message }>(
    { query: QUERY, variables },
    {
      next: ({ data }) => data && receiver.message(data.watch),
      error(error) {
        if (Array.isArray(error)) receiver.end(error[0].extensions.code);
        else receiver.end(`close ${(error as { readonly code: number }).code}`);
      },
      complete: () => undefined,
    },
  );
};

const grpc: Connect = ({ gateway }, { from, authorization, live, ...rest }, receiver) => {
  const client = new GrpcTestClient(gateway.grpcPort);
  const metadata = new Metadata();
  if (authorization !== undefined) metadata.set('authorization', authorization);
  const call = client.stream('Watch', { from_revision: from, ...rest, ...live }, metadata);
  call.on('data', (data: Partial<Message>) =>
    receiver.message({ ...data, revision: Number(data.revision ?? 0) }),
  );
  call.on('error', ({ code }: ServiceError) => receiver.end(status[code]));
  return () => {
    call.cancel();
    client.close();
  };
};

export const WATCHERS = { sse, websocket, graphql, grpc };
export type Protocol = keyof typeof WATCHERS;
