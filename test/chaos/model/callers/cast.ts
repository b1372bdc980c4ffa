/** Creates the callers of a seed: each person uses the client, and one of the plain protocols. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { credentials } from '@grpc/grpc-js';
import type { KvClient, KvClientOptions } from '@kvstore/client';
import type { Dice } from '@kvstore/testing';
import type { Transport } from '../circumstances.ts';
import { PEOPLE, type Person } from '../people.ts';
import { authorizationOf, type Logins } from '../store/logins.ts';
import { CALM_TIMEOUT_MS, ClientWire } from '../wires/client-wire.ts';
import { GraphqlWire } from '../wires/graphql-wire.ts';
import { GrpcWire } from '../wires/grpc-wire.ts';
import { Http } from '../wires/http.ts';
import { RestWire } from '../wires/rest-wire.ts';
import { RetryingWire } from '../wires/retrying-wire.ts';
import type { Wire } from '../wires/wire.ts';
import { Caller, type Scene } from './caller.ts';

export interface CastOptions {
  readonly scene: Scene;
  readonly dice: Dice;
  /** Draws the further fields of GraphQL requests. */
  readonly fieldDice: Dice;
  readonly logins: Logins;
  readonly Client: typeof KvClient;
  readonly transport: Transport;
  readonly httpAddresses: () => readonly string[];
  readonly grpcAddresses: () => readonly string[];
  /** Stands for the identity provider behind a token function. */
  readonly fetchToken: (token: string) => Promise<string> | string;
}

const PROTOCOLS = ['rest', 'grpc', 'graphql'] as const;

export function castOf(options: CastOptions): Caller[] {
  const { scene, dice } = options;
  const protocols = dice.shuffled(PROTOCOLS);
  const clientWireOf = clientWires(options);
  return PEOPLE.flatMap((person, i) => {
    const protocol = protocols[i % protocols.length]!;
    const plain = new RetryingWire(plainWire(options, protocol, person));
    return [
      new Caller(`${person}-client`, person, clientWireOf(person), scene),
      new Caller(`${person}-${protocol}`, person, plain, scene),
    ];
  });
}

/** People with tokens share one client, as the requests of a server do. */
function clientWires({
  Client,
  transport,
  httpAddresses,
  logins,
  fetchToken,
  dice,
}: CastOptions): (person: Person) => ClientWire {
  const connect = (options: KvClientOptions) =>
    new Client(dice.shuffled(httpAddresses()), {
      timeout: `${CALM_TIMEOUT_MS}ms`,
      ...(transport === 'fetch' && { fetch }),
      ...options,
    });
  const context = new AsyncLocalStorage<string>();
  const shared = connect({
    token: () => fetchToken(context.getStore() ?? 'outside-of-any-request'),
  });
  return (person) => {
    const { token, user } = logins.credentials[person];
    if (token === undefined) return new ClientWire(connect(user ? { user } : {}), (run) => run());
    if (person === 'eve') return new ClientWire(shared.withToken(token), (run) => run());
    return new ClientWire(shared, (run) => context.run(token, run));
  };
}

function plainWire(
  options: CastOptions,
  protocol: (typeof PROTOCOLS)[number],
  person: Person,
): Wire {
  const { scene, fieldDice, logins, httpAddresses, grpcAddresses: addresses } = options;
  const authorization = authorizationOf(logins.credentials[person]);
  const turn = PEOPLE.indexOf(person);
  if (protocol !== 'grpc') {
    const http = new Http(httpAddresses, authorization, turn);
    return protocol === 'rest' ? new RestWire(http) : new GraphqlWire(http, scene, fieldDice);
  }
  const { certificate } = logins.credentials[person];
  const security = logins.ca
    ? credentials.createSsl(Buffer.from(logins.ca), certificate?.key, certificate?.cert)
    : credentials.createInsecure();
  return new GrpcWire({
    addresses,
    security,
    turn,
    authorization: certificate ? undefined : authorization,
  });
}
