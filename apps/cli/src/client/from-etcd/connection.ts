/**
 * A gRPC client of etcd's API, for either side of an import: the source etcd, or the etcd port of
 * the target store. A call that fails for a transient reason is retried at the next endpoint, so
 * every call must be safe to repeat.
 *
 * Until a first call has succeeded, the addresses may be wrong, so each endpoint is tried only
 * once. After that, calls are retried until their timeout.
 */
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { checkServerIdentity, createSecureContext } from 'node:tls';
import { Client, credentials, Metadata, type ServiceError, status } from '@grpc/grpc-js';
import {
  decodeProtobuf,
  encodeProtobuf,
  layoutOf,
  type MethodName,
  methods,
  type RequestOf,
  type ResponseOf,
} from '@kvstore/features/etcd/api';
import { backoffMs } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { ExitCode } from '../exit-codes.ts';
import type { Security } from '../security.ts';

/** A request in which fields with default values may be left out, at any depth. */
export type DeepPartial<Value> = Value extends Uint8Array
  ? Value
  : { readonly [Name in keyof Value]?: DeepPartial<Value[Name]> };

export interface ConnectionOptions {
  /** Names this side in messages. */
  readonly name: string;
  /** Advice for the user if the first call fails. */
  readonly remedy: string;
  readonly urls: readonly URL[];
  readonly security: Security;
  /** The timeout of a call, including its retries. */
  readonly timeoutMs: number;
  readonly login?: RequestOf<'Authenticate'> | undefined;
  readonly token?: (() => Promise<string>) | undefined;
}

/** The revision that a call has asked for is compacted. */
export class CompactedError extends CommandError {}

/** The response to `readPage` would exceed `PAGE_BYTES_MAX`. */
export class PageTooLargeError extends CommandError {}

/** The request exceeds a limit of the server, and has changed nothing. */
export class RequestTooLargeError extends CommandError {}

const PAGE_BYTES_MAX = 32 * 1024 * 1024;
const UNLIMITED = -1;
const RETRY = { pauseMsMin: 50, pauseMsMax: 1_000 };
const TRANSIENT_CODES = new Set([
  status.UNAVAILABLE,
  status.DEADLINE_EXCEEDED,
  status.CANCELLED,
  status.INTERNAL,
]);
/** Transient etcd errors, which differ from permanent ones only by their text. */
const TRANSIENT_TEXT = /too many requests|invalid auth token|revision of auth store is old/;
const CHANNEL = {
  'grpc.max_reconnect_backoff_ms': RETRY.pauseMsMax,
  'grpc.enable_retries': 0,
  'grpc.enable_http_proxy': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc-node.flow_control_window': 4 * 1024 * 1024,
};

export class Connection {
  readonly #options: ConnectionOptions;
  readonly #clients: readonly Client[];
  /**
   * Calls of `readPage` have separate clients, because grpc-js limits the response size per client,
   * not per call.
   */
  readonly #pageClients: readonly Client[];
  #endpointIndex = 0;
  #authMetadata: Promise<Metadata> | undefined;
  #hasAnswered = false;

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.#clients = options.urls.map((url) => clientOf(url, options.security, UNLIMITED));
    this.#pageClients = options.urls.map((url) => clientOf(url, options.security, PAGE_BYTES_MAX));
  }

  /** Throws `CommandError`. */
  call<Name extends MethodName>(
    name: Name,
    request: DeepPartial<RequestOf<Name>>,
  ): Promise<ResponseOf<Name>> {
    return this.#retrying((metadata) => this.#send(name, request, metadata));
  }

  /** Reads a range in bounded memory. Throws `PageTooLargeError` or another `CommandError`. */
  readPage(request: DeepPartial<RequestOf<'Range'>>): Promise<ResponseOf<'Range'>> {
    return this.#retrying((metadata) =>
      this.#send('Range', request, metadata, this.#pageClients[this.#endpointIndex]),
    );
  }

  /**
   * Passes the responses of a watch to `consume`, one at a time, until `consume` returns `done`. A
   * watch that breaks or stays silent is opened again with a new request.
   */
  watch(
    request: () => DeepPartial<RequestOf<'Watch'>>,
    consume: (response: ResponseOf<'Watch'>) => Promise<'done' | 'more'>,
  ): Promise<void> {
    return this.#retrying(async (metadata, onProgress) => {
      const stream = this.#currentClient.makeBidiStreamRequest(...methodOf('Watch'), metadata);
      // Cancelling emits an error, even after the loop has stopped listening.
      stream.on('error', () => undefined).write(request());
      const startSilenceTimer = () => setTimeout(() => stream.cancel(), this.#attemptTimeoutMs);
      let timer = startSilenceTimer();
      try {
        for await (const response of stream as AsyncIterable<ResponseOf<'Watch'>>) {
          clearTimeout(timer);
          if (response.compact_revision) throw this.#compactedError();
          if (response.canceled) throw statusError(status.ABORTED, response.cancel_reason);
          if ((await consume(response)) === 'done') return;
          if (response.events?.length) onProgress();
          timer = startSilenceTimer();
        }
        throw statusError(status.UNAVAILABLE, 'the watch has ended');
      } finally {
        clearTimeout(timer);
        stream.cancel();
      }
    });
  }

  close(): void {
    for (const client of [...this.#clients, ...this.#pageClients]) client.close();
  }

  get #currentClient(): Client {
    return this.#clients[this.#endpointIndex] as Client;
  }

  /** Each attempt gets half of the timeout, which leaves time to try another endpoint if one hangs. */
  get #attemptTimeoutMs(): number {
    return Math.ceil(this.#options.timeoutMs / 2);
  }

  /**
   * Runs `attempt`, and repeats it at the next endpoint after a transient error. A long-running
   * attempt, such as a watch, calls `onProgress` to restart the timeout.
   */
  async #retrying<Result>(
    attempt: (metadata: Metadata, onProgress: () => void) => Promise<Result>,
  ): Promise<Result> {
    let progressAt = performance.now();
    const onProgress = (): void => void (progressAt = performance.now());
    for (let failures = 1; ; failures++) {
      const endpoint = this.#endpointIndex;
      try {
        this.#authMetadata ??= this.#authenticate();
        const result = await attempt(await this.#authMetadata, onProgress);
        this.#hasAnswered = true;
        return result;
      } catch (error) {
        if (!isGrpcError(error)) throw error;
        const mayRetry = this.#hasAnswered
          ? performance.now() - progressAt < this.#options.timeoutMs
          : failures < this.#clients.length;
        const isTransient = TRANSIENT_CODES.has(error.code) || TRANSIENT_TEXT.test(error.details);
        if (!isTransient || !mayRetry) throw this.#toCommandError(error);
      }
      this.#endpointIndex = (endpoint + 1) % this.#clients.length;
      // Authenticate again in the next attempt, because the token may no longer be valid.
      this.#authMetadata = undefined;
      await sleep(backoffMs(RETRY, failures - 1));
    }
  }

  async #authenticate(): Promise<Metadata> {
    const { login, token } = this.#options;
    const metadata = new Metadata();
    if (token !== undefined) metadata.set('authorization', await token());
    if (login !== undefined) {
      const session = await this.#send('Authenticate', login, new Metadata());
      metadata.set('token', session.token ?? '');
    }
    return metadata;
  }

  #send<Name extends MethodName>(
    name: Name,
    request: unknown,
    metadata: Metadata,
    client = this.#currentClient,
  ): Promise<ResponseOf<Name>> {
    const options = { deadline: Date.now() + this.#attemptTimeoutMs };
    return new Promise((resolve, reject) => {
      client.makeUnaryRequest(...methodOf(name), request, metadata, options, (error, response) =>
        error ? reject(error) : resolve(response as ResponseOf<Name>),
      );
    });
  }

  #toCommandError({ code, details, metadata }: ServiceError): CommandError {
    if (details.endsWith('revision has been compacted')) return this.#compactedError();
    const { name, urls, remedy } = this.#options;
    // Prefer the trailer `kv-detail`, in which KVStore's etcd port sends its own message beside
    // etcd's wording.
    const [detail = details] = metadata.get('kv-detail');
    const cause = String(detail)
      // Remove the server's "Nothing was changed": that is true of the failed request, but not of
      // the whole import.
      .replace(/Nothing was changed[.:] ?/, '')
      .replace(/[.\s]*(Resolution note:\s*)?$/, '');
    const where = `${name} (${urls[this.#endpointIndex]?.origin})`;
    const message = this.#hasAnswered
      ? `the import stopped at ${where}: ${cause}. Do not switch: fix that, then run the import again`
      : `cannot use ${where}: ${cause}. ${remedy}`;
    const exitCode = TRANSIENT_CODES.has(code) ? ExitCode.noServer : ExitCode.failed;
    if (details.startsWith('Received message larger than max')) {
      return new PageTooLargeError(message, exitCode, status[code]);
    }
    if (details.startsWith('etcdserver: request is too large')) {
      return new RequestTooLargeError(message, exitCode, status[code]);
    }
    return new CommandError(message, exitCode, status[code]);
  }

  #compactedError(): CompactedError {
    const message = `${this.#options.name} has compacted a revision that the import needs`;
    return new CompactedError(message, ExitCode.failed, 'REVISION_COMPACTED');
  }
}

function clientOf(
  { protocol, hostname, port }: URL,
  security: Security,
  responseBytesMax: number,
): Client {
  const channel = { ...CHANNEL, 'grpc.max_receive_message_length': responseBytesMax };
  if (protocol === 'http:')
    return new Client(`dns:${hostname}:${port || 80}`, credentials.createInsecure(), channel);
  const host = hostname.replaceAll(/[[\]]/g, '');
  const tls = credentials.createFromSecureContext(createSecureContext(security), {
    checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate),
  });
  // grpc-js always sends a server name (SNI), which must not be an IP address, so send a
  // placeholder. The certificate is still checked against the real host above.
  const serverName = isIP(host) === 0 ? {} : { 'grpc.ssl_target_name_override': 'etcd.invalid' };
  return new Client(`dns:${hostname}:${port || 443}`, tls, { ...channel, ...serverName });
}

function methodOf(name: MethodName) {
  const { service, request, response } = methods[name];
  return [
    `/${service}/${name}`,
    (message: unknown) => encodeProtobuf(layoutOf(request), message as object),
    // `Infinity` lifts the decoder's limit, because a response may list any number of leases or
    // events.
    (bytes: Buffer): unknown => decodeProtobuf(layoutOf(response), bytes, Infinity),
  ] as const;
}

function statusError(code: status, details = ''): ServiceError {
  return Object.assign(new Error(details), { code, details, metadata: new Metadata() });
}

function isGrpcError(error: unknown): error is ServiceError {
  return error instanceof Error && 'details' in error && 'metadata' in error;
}
