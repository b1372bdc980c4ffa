/**
 * Makes the first connection to a nats-server, and checks whether that server can be used.
 *
 * This file retries the first connection itself, until a timeout or two refusals in a row. After
 * that connection is made, the NATS library takes over: it dials a lost connection again every 50
 * to 250 ms without limit, even after a refused password or a failed DNS lookup. The library's
 * heartbeat is off, and `Liveness` replaces it (DESIGN.md).
 *
 * That suits the cluster's own bus. `connectOnce` is for other connections, and never retries.
 */
import type { Socket } from 'node:net';
import { Limits } from '@kvstore/contract';
import {
  AuthorizationError,
  compare,
  type ConnectionOptions,
  type NatsConnection,
  NatsConnectionImpl,
  parseSemVer,
  type Server,
  type ServerInfo,
  setTransportFactory,
} from 'nats';
import {
  natsTlsFilesOf,
  type ReadTls,
  type TlsFault,
  tlsErrorCode,
  diagnoseTls,
  type TlsFaultCode,
} from './nats-tls.ts';
import { SocketTransport, type TransportOptions } from './nats-transport.ts';

export type BusConnectErrorCode =
  'AUTHORIZATION' | 'UNREACHABLE' | 'SERVER_TOO_OLD' | 'PAYLOAD_LIMIT' | TlsFaultCode;

/** A failure to connect to the bus. The message is one line for an operator. */
export class BusConnectError extends Error {
  override readonly name = 'BusConnectError';
  readonly code: BusConnectErrorCode;
  readonly retryable: boolean;

  constructor(code: BusConnectErrorCode, message: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
    this.retryable = code === 'UNREACHABLE';
  }
}

export interface NatsConnectOptions {
  /** For example nats://127.0.0.1:4222. Any of them can be used. */
  readonly servers: readonly string[];
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /** If set, every server must use TLS. If unset, TLS works only with servers whose CA Node.js trusts. */
  readonly tls?: ReadTls | undefined;
  /** Name in the server's monitoring. */
  readonly name: string;
  /** A subject prefix that only this process uses. Answers to its requests arrive below it. */
  readonly inboxPrefix: string;
  /** Whether subscriptions get what this connection itself publishes. Default true. */
  readonly hearsItself?: boolean;
  /** How long `connectNats` tries while no server answers. Default 10 s. */
  readonly connectTimeoutMs?: number;
}

/** What the connected server reports about itself. */
export interface NatsServerInfo {
  readonly address: string;
  readonly version: string;
  readonly jetstream: boolean;
  readonly payloadBytesMax: number;
  /** Features of newer servers that KVStore would use, but this server lacks. Always empty so far. */
  readonly featuresOff: readonly string[];
}

export interface Connected {
  readonly connection: NatsConnection;
  /** The socket of the latest dial that reached a server. It may be closed. */
  readonly socket: () => Socket;
}

const CONNECT_TIMEOUT_MS_DEFAULT = 10_000;
const DIAL_TIMEOUT_MS = 2_000;
/** Handshakes take longer while all processes of a machine start. */
const TLS_DIAL_TIMEOUT_MS = 5_000;
const RECONNECT_WAIT_MS_MIN = 50;
const RECONNECT_WAIT_MS_MAX = 250;
/** The longest delay that a timer accepts. */
const NEVER_MS = 2 ** 31 - 1;
const VERSION_MIN = '2.9.10';
/** Room for a frame and the headers of JetStream publishes. */
const PAYLOAD_BYTES_MIN = Limits.frameBytesMax + 16 * 1024;

const OWN_TRANSPORT_OPTIONS: Omit<ConnectionOptions, 'servers'> = {
  reconnectToServer: leastRecentlyUsed,
  noAsyncTraces: true,
  // Turns off the library's DNS look-ups. `SocketTransport` resolves names itself, and shares its
  // look-ups between all connections.
  resolve: false,
};

/** Resolves with a connection to a server that can be used. Rejects with `BusConnectError`. */
export async function connectNats(options: NatsConnectOptions): Promise<Connected> {
  const connected = await dialUntil(
    options,
    performance.now() + (options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS_DEFAULT),
  );
  const { connection } = connected;
  // Restore the full list, because the library forgets servers that did not answer at first.
  connection.setServers([...options.servers]);
  const incompatibility = incompatibilityOf(serverInfoOf(connection));
  if (incompatibility === undefined) return connected;
  await connection.close();
  throw incompatibility;
}

/**
 * Opens a connection that is not part of the cluster's bus. Tries each server once, and does not
 * reconnect. Closing the connection does not wait for a server that hangs. Rejects with an error of
 * the library.
 */
export function connectOnce(options: TransportOptions): Promise<NatsConnection> {
  return connectByOwnTransport({ ...options, ...OWN_TRANSPORT_OPTIONS, reconnect: false });
}

/**
 * A connection keeps the transport factory that is set when it is created. Ours is set each time,
 * because the factory is global, and the library's own connect function replaces it.
 */
function connectByOwnTransport(options: TransportOptions): Promise<NatsConnection> {
  setTransportFactory({ factory: () => new SocketTransport() });
  return NatsConnectionImpl.connect(options);
}

export function serverInfoOf(connection: NatsConnection): NatsServerInfo {
  // Present on every connection that is not closed.
  const info = connection.info as ServerInfo;
  return {
    address: connection.getServer(),
    version: info.version,
    jetstream: info.jetstream === true,
    payloadBytesMax: info.max_payload,
    featuresOff: [],
  };
}

export function incompatibilityOf(server: NatsServerInfo): BusConnectError | undefined {
  if (compare(parseSemVer(server.version), parseSemVer(VERSION_MIN)) < 0) {
    return new BusConnectError(
      'SERVER_TOO_OLD',
      `the nats-server at ${server.address} is version ${server.version}; KVStore needs ${VERSION_MIN} or later`,
    );
  }
  if (server.payloadBytesMax < PAYLOAD_BYTES_MIN) {
    return new BusConnectError(
      'PAYLOAD_LIMIT',
      `the nats-server at ${server.address} has a max_payload of ${server.payloadBytesMax} bytes; KVStore needs ${PAYLOAD_BYTES_MIN} (the server's default is 1 MiB)`,
    );
  }
  return undefined;
}

/** Returns the TLS problem that keeps this process from connecting to its servers, if any. */
export async function findTlsFault({
  servers,
  tls,
}: NatsConnectOptions): Promise<TlsFault | undefined> {
  const faults = servers.map((server) => diagnoseTls(server, tls, TLS_DIAL_TIMEOUT_MS));
  return (await Promise.all(faults)).find((fault) => fault !== undefined);
}

/**
 * Dials until a server accepts, the deadline passes, or two dials in a row are refused because of
 * credentials or TLS. One refusal is not final: when membership changes, the server reloads its
 * users, and refuses connections that are authenticating at that moment.
 */
async function dialUntil(options: NatsConnectOptions, deadline: number): Promise<Connected> {
  let cause: unknown;
  // Set if the previous dial was refused.
  let refusal: BusConnectError | undefined;
  for (;;) {
    const attempt = dialOnce(options);
    // At least 1 ms, because on a busy machine the pause between two dials may have ended after the
    // deadline.
    const leftMs = Math.max(1, deadline - performance.now());
    try {
      return await withTimeout(attempt, leftMs);
    } catch (error) {
      cause = error;
      const newRefusal = await refusalOf(error, options);
      if (refusal !== undefined) {
        if (newRefusal !== undefined) throw newRefusal;
        // A dial cut short by the deadline proves nothing, so the previous refusal stands.
        if (error instanceof DialTimeout) throw refusal;
      }
      refusal = newRefusal;
    }
    const waitMs = randomReconnectWaitMs();
    if (performance.now() + waitMs >= deadline) break;
    await new Promise((resolve) => setTimeout(resolve, waitMs));
  }
  if (refusal !== undefined) throw refusal;
  const why = cause instanceof Error ? ` (${cause.message})` : '';
  const servers = options.servers.join(', ');
  throw new BusConnectError('UNREACHABLE', `no nats-server answers at ${servers}${why}`, cause);
}

/**
 * Returns the error to report if the dial failed on credentials or TLS. Returns undefined for any
 * other failure, such as no answer.
 */
async function refusalOf(
  error: unknown,
  options: NatsConnectOptions,
): Promise<BusConnectError | undefined> {
  const { servers, user, tls } = options;
  if (isCredentialsRefusal(error)) {
    const who = user === undefined ? 'a connection without a user' : `user ${user}`;
    const message = `the nats-server at ${servers.join(', ')} refuses ${who}`;
    return new BusConnectError('AUTHORIZATION', message, error);
  }
  if (tls === undefined && tlsErrorCode(error) === undefined) return undefined;
  // TLS may be the cause, so probe the servers to find out.
  const fault = await findTlsFault(options);
  return fault && new BusConnectError(fault.code, fault.message, error);
}

class DialTimeout extends Error {}

/** Rejects after the time-out. A connection that succeeds afterwards is closed. */
function withTimeout(attempt: Promise<Connected>, timeoutMs: number): Promise<Connected> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reject(new DialTimeout('no answer in time'));
      attempt.then((late) => late.connection.close()).catch(() => undefined);
    }, timeoutMs);
    attempt.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

async function dialOnce(options: NatsConnectOptions): Promise<Connected> {
  let latestSocket: Socket;
  const onSocket = (socket: Socket): void => {
    latestSocket = socket;
  };
  const transportOptions: TransportOptions = { ...connectionOptions(options), onSocket };
  return {
    connection: await connectByOwnTransport(transportOptions),
    socket: () => latestSocket,
  };
}

export function connectionOptions(options: NatsConnectOptions): TransportOptions {
  const { servers, user, password, tls } = options;
  return {
    servers: [...servers],
    name: options.name,
    inboxPrefix: options.inboxPrefix,
    noEcho: options.hearsItself === false,
    ...(user === undefined ? {} : { user }),
    ...(password === undefined ? {} : { pass: password }),
    ...(tls === undefined ? {} : { tls: {}, readTls: () => natsTlsFilesOf(tls()) }),
    timeout: tls === undefined ? DIAL_TIMEOUT_MS : TLS_DIAL_TIMEOUT_MS,
    maxReconnectAttempts: -1,
    reconnectDelayHandler: randomReconnectWaitMs,
    ignoreAuthErrorAbort: true,
    pingInterval: NEVER_MS,
    ...OWN_TRANSPORT_OPTIONS,
  };
}

/**
 * Picks the least recently used server. The library's own order could begin with the server whose
 * connection was just lost, and that server may be hanging.
 */
function leastRecentlyUsed(servers: readonly Server[]): Server {
  return servers.reduce((oldest, each) => (each.lastConnect < oldest.lastConnect ? each : oldest));
}

function randomReconnectWaitMs(): number {
  return RECONNECT_WAIT_MS_MIN + Math.random() * (RECONNECT_WAIT_MS_MAX - RECONNECT_WAIT_MS_MIN);
}

/**
 * Whether the server has refused the credentials. An authorization timeout does not count, because
 * it only means that the server is busy.
 */
function isCredentialsRefusal(error: unknown): error is AuthorizationError {
  return error instanceof AuthorizationError && !/timeout/i.test(error.message);
}
