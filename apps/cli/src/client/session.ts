/** The context of a client command: the store that its options select, and its output. */
import { type Arguments, type Options, UsageError } from '@kvstore/config';
import { addressWithoutSecrets, DURATION_FORMS, parseDuration } from '@kvstore/std';
import { CommandError } from '../command-error.ts';
import {
  type Duration,
  type Fetch,
  KvClient,
  type KvClientOptions,
  KvError,
  millisecondsOf,
} from '@kvstore/client';
import { ExitCode } from './exit-codes.ts';
import { httpFetch } from './http-fetch.ts';
import { Output } from './output.ts';
import { SECURITY_OPTIONS, type Security } from './security.ts';
import { tokenSource } from './store-token.ts';

export const SESSION_OPTIONS: Options = {
  endpoints: {
    value: 'ADDRESS,…',
    text: 'gateways of the store; default: KVSTORE_ENDPOINTS, then http://127.0.0.1:8080',
  },
  namespace: {
    value: 'NAME',
    short: 'n',
    text: 'namespace of the keys; default: KVSTORE_NAMESPACE, then default',
  },
  'token-file': {
    value: 'FILE',
    text: 'file with the access token; default: KVSTORE_TOKEN_FILE, then KVSTORE_AUTH_TOKEN_FILE',
    excludes: ['user', 'password-file'],
  },
  user: { value: 'NAME', text: 'user to log in as; default: KVSTORE_USER' },
  'password-file': {
    value: 'FILE',
    text: 'file with the password; default: KVSTORE_PASSWORD_FILE, then KVSTORE_PASSWORD',
  },
  ...SECURITY_OPTIONS,
  timeout: {
    value: 'DURATION',
    text: 'time limit for each request, including retries; default: 10s',
  },
  output: { value: 'json|table', short: 'o', text: 'json: one line for each result' },
};

/** The option of the commands that read keys. The session's client applies it. */
export const CONSISTENCY_OPTION: Options = {
  consistency: {
    value: 'LEVEL',
    text: 'linearizable, lease or eventual; a standby answers only eventual',
  },
};

const DEFAULT_ENDPOINT = 'http://127.0.0.1:8080';
const DEFAULT_TIMEOUT = '10s';
/** How many more timeouts a write of an import gets to learn its outcome. */
const UNKNOWN_OUTCOME_TIMEOUTS = 5;
const UNKNOWN_OUTCOME_MS_MAX = millisecondsOf('10m');

export class Session {
  readonly kv: KvClient;
  readonly output: Output;
  readonly namespace: string;
  /** The namespace of `--namespace` or KVSTORE_NAMESPACE, if either is set. */
  readonly chosenNamespace: string | undefined;
  /**
   * Rejects if no address has ever answered, and each has no server or a refused certificate: a
   * user should not wait for a server that was never started. Never rejects with `--timeout`.
   */
  readonly rejectsIfUnreachable: Promise<never>;
  readonly #endpoints: readonly string[];
  readonly #options: KvClientOptions;

  constructor(args: Arguments, security: Security, webSocket: typeof WebSocket | undefined) {
    const endpoints = endpointsOf(args);
    const timeout = args.text('timeout');
    if (timeout !== undefined) checkTimeout(timeout);
    const { promise, reject } = Promise.withResolvers<never>();
    promise.catch(() => undefined);
    this.rejectsIfUnreachable = promise;
    const baseFetch = httpFetch(security);
    // With an explicit timeout, do not fail fast, because the store may still be starting, or
    // freeing space.
    const fetch = timeout === undefined ? failFast(baseFetch, endpoints.length, reject) : baseFetch;
    this.output = new Output(args.text('output'));
    this.chosenNamespace =
      args.text('namespace') ?? (process.env['KVSTORE_NAMESPACE'] || undefined);
    this.namespace = this.chosenNamespace ?? 'default';
    const token = tokenSource(args);
    this.#endpoints = endpoints;
    this.#options = {
      fetch,
      ...(token && { token }),
      ...(webSocket && { WebSocket: webSocket }),
      ...(this.chosenNamespace !== undefined && { namespace: this.chosenNamespace }),
      ...(timeout !== undefined && { timeout: durationOf(timeout) }),
      ...consistencyOf(args),
      retryWhenFull: timeout !== undefined,
    };
    this.kv = new KvClient(endpoints, this.#options);
  }

  /**
   * Throws if the endpoints belong to different stores. `kv` makes that check on every call, so
   * this method sends a trivial call and ignores its other errors. Only commands that bypass `kv`
   * need this method.
   */
  async refuseUnrelatedEndpoints(): Promise<void> {
    if (this.#endpoints.length === 1) return;
    await this.kv.call('WhoAmI', {}, { retry: false }).catch((error: unknown) => {
      if (KvError.is(error, 'WRONG_STORE')) throw error;
    });
  }

  /**
   * Returns a client that repeats an unanswered write beyond `--timeout`. The writes of an import
   * queue behind each other, and only the identical request can safely be sent again. It also waits
   * for space, which a merge may free while an import runs.
   */
  clientForImport(): KvClient {
    const timeoutMs = millisecondsOf(this.#options.timeout ?? DEFAULT_TIMEOUT);
    const extraMs = Math.min(timeoutMs * UNKNOWN_OUTCOME_TIMEOUTS, UNKNOWN_OUTCOME_MS_MAX);
    return new KvClient(this.#endpoints, {
      ...this.#options,
      unknownOutcomeTimeout: `${extraMs}ms`,
      retryWhenFull: true,
    });
  }

  /**
   * Returns one client per gateway, for data that is local to a gateway. With several gateways,
   * retries are off, so that one does not delay the others.
   */
  clientOfEachEndpoint(): readonly (readonly [endpoint: string, kv: KvClient])[] {
    const retry = this.#endpoints.length === 1;
    return this.#endpoints.map((each) => [each, new KvClient(each, { ...this.#options, retry })]);
  }
}

/** The client checks the value. `session` is left to the commands that also take a revision. */
function consistencyOf(args: Arguments): Pick<KvClientOptions, 'consistency'> {
  const level = args.text('consistency')?.toLowerCase();
  if (level === undefined || (level === 'session' && args.has('min-revision'))) return {};
  return { consistency: level as 'eventual' };
}

function endpointsOf(args: Arguments): readonly string[] {
  const addressList =
    args.text('endpoints') ?? (process.env['KVSTORE_ENDPOINTS'] || DEFAULT_ENDPOINT);
  const endpoints = addressList.split(',').map((address) => address.trim());
  if (endpoints.includes(''))
    throw new UsageError(`"${addressWithoutSecrets(addressList)}" has an empty address`);
  return endpoints;
}

/**
 * Rejects credential options that would have no effect. Environment variables are not checked,
 * because they are shared by many commands and stores.
 */
export function refuseUnusedCredentials(args: Arguments): void {
  if (args.has('password-file') && !args.has('user') && !process.env['KVSTORE_USER']) {
    throw new UsageError('--password-file needs a user: add --user, or set KVSTORE_USER');
  }
  const tlsOption = Object.keys(SECURITY_OPTIONS).find((name) => args.has(name));
  if (tlsOption !== undefined && !endpointsOf(args).some((address) => /^https:/i.test(address))) {
    throw new UsageError(
      `--${tlsOption} has no effect without TLS: name the gateways with https:// in --endpoints or KVSTORE_ENDPOINTS`,
    );
  }
}

/** Node.js timers overflow just below 25 days. */
const TIMEOUT_MS_MAX = millisecondsOf('24d');

function checkTimeout(text: string): void {
  const ms = millisecondsOf(durationOf(text));
  if (ms < 1 || ms > TIMEOUT_MS_MAX)
    throw new UsageError(`--timeout must be 1ms to 24d, not ${text}`);
}

const NO_SERVER = /^(ECONNREFUSED|ENOTFOUND|EHOSTUNREACH|ENETUNREACH)$/;
/** Certificate error codes of OpenSSL and Node.js. */
const UNKNOWN_AUTHORITY = /SELF_SIGNED|^UNABLE_TO_(GET_ISSUER|VERIFY)/;
const BAD_CERTIFICATE = /^(CERT_|ERR_TLS_CERT_)/;

/**
 * Wraps `fetch`, and calls `giveUp` once every address has failed with one of the errors above,
 * unless any has ever answered or may have received a write. `endpoints` is the number of
 * addresses.
 */
function failFast(fetch: Fetch, endpoints: number, giveUp: (reason: CommandError) => void): Fetch {
  const errorsByOrigin = new Map<string, NodeJS.ErrnoException>();
  let hasReachedServer = false;
  return async (url, request) => {
    try {
      const answer = await fetch(url, request);
      hasReachedServer = true;
      return answer;
    } catch (thrown) {
      const error = thrown as NodeJS.ErrnoException;
      const isPermanent = [NO_SERVER, UNKNOWN_AUTHORITY, BAD_CERTIFICATE].some((codes) =>
        codes.test(error.code ?? ''),
      );
      if (isPermanent) errorsByOrigin.set(new URL(url).origin, error);
      else if (request.method !== 'GET') hasReachedServer = true;
      if (!hasReachedServer && errorsByOrigin.size >= endpoints)
        giveUp(noServerError([...errorsByOrigin]));
      throw thrown;
    }
  };
}

function noServerError(
  errorsByOrigin: readonly (readonly [string, NodeJS.ErrnoException])[],
): CommandError {
  const certificateFailure = errorsByOrigin.find(([, { code = '' }]) => !NO_SERVER.test(code));
  if (certificateFailure !== undefined) {
    const [where, { code = '', message }] = certificateFailure;
    const remedy = UNKNOWN_AUTHORITY.test(code)
      ? '. Pass the authority that signed it with --ca-file or KVSTORE_CA_FILE'
      : '';
    const text = `the certificate of ${where} is refused: ${message.replace(/[.]$/, '')}${remedy}`;
    return new CommandError(text, ExitCode.noServer, 'UNAVAILABLE');
  }
  const where = errorsByOrigin.map(([origin, { code }]) => `${origin} (${code})`).join(', ');
  return new CommandError(
    `no server answers at ${where}: name a running node with --endpoints or KVSTORE_ENDPOINTS; if you have none, run \`kvstore start\``,
    ExitCode.noServer,
    'UNAVAILABLE',
  );
}

/** Parses a duration for an API field that takes whole seconds. */
export function secondsOf(text: string, what: string): number {
  const seconds = millisecondsOf(durationOf(text)) / 1_000;
  if (Number.isInteger(seconds)) return seconds;
  throw new UsageError(`${what} must be a whole number of seconds, not ${text}`);
}

/** Parses a duration such as `30s`, or a plain number of seconds. */
export function durationOf(text: string): Duration {
  const ms = parseDuration(text);
  if (ms !== undefined) return `${ms}ms`;
  throw new UsageError(
    `${JSON.stringify(text)} is not a duration: write ${DURATION_FORMS}, in whole milliseconds`,
  );
}
