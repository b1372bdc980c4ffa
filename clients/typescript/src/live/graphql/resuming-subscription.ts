/**
 * A `watch` subscription that reconnects and resumes after interruptions.
 *
 * Invariant: each attempt starts at the revision of the last result that the caller's observer
 * (`Sink`) has received, and an attempt that was abandoned delivers nothing. So no change is lost
 * or repeated. A revision is meaningful only in one store, so the first result supplies that
 * store's id, and later attempts send it in `extensions.store`.
 */
import { KvError } from '../../model/errors.ts';
import { Backoff, withJitter } from '../../runtime/backoff.ts';
import { clearTimeout, setTimeout } from '../../runtime/clock.ts';
import { isInterruption, isUnauthenticated, withMessage } from './interruptions.ts';

export interface Payload {
  readonly query: string;
  readonly variables?: Record<string, unknown> | null | undefined;
  readonly extensions?: Record<string, unknown> | null | undefined;
}

export interface Result {
  readonly data?: unknown;
  readonly errors?: readonly unknown[] | undefined;
  readonly extensions?: unknown;
}

export interface Sink {
  next(result: Result): void;
  error(error: unknown): void;
  complete(): void;
  /** Called when delivery stops until the next result. May be called repeatedly. */
  interrupted?(): void;
  /** If true, each attempt starts like the first one, so `current` sends a new snapshot. */
  readonly skipsHistory?: boolean | undefined;
}

/** The interface shared by the clients of graphql-ws and graphql-sse. */
export interface SubscriptionClient {
  subscribe(payload: Payload, sink: Sink): () => void;
  dispose(): unknown;
  /** Drops the WebSocket. */
  terminate?(): void;
}

export interface ResumingHooks {
  /**
   * Called when a subscription is interrupted, and after each failed attempt. The next result
   * signals that the subscription has recovered.
   */
  readonly onRetry?: (error: unknown) => void;
}

const RETRY = { pauseMsMin: 100, pauseMsMax: 3_000 };
/**
 * The store sends a result every 30 seconds. After this much silence, the connection counts as
 * dead, even if nothing has closed it.
 */
const IDLE_TIMEOUT_MS = 75_000;
const STRINGS_AND_COMMENTS = /"""[^]*?"""|"(?:[^"\\\n]|\\.)*"|#.*/g;
const FROM_REVISION = /(?<![$\w])fromRevision\s*:\s*\$(\w+)/g;
/** Captures the variable of the argument `time`, unless it is a literal. */
const TIME = /(?<![$\w])time\s*:\s*(?:\$(\w+)|")/;
const NOT_RESUMABLE =
  'to resume, a subscription needs one variable for fromRevision and the field revision without an alias, as in ' +
  'subscription ($from: BigInt) { watch(fromRevision: $from) { revision } }';

export class ResumingSubscription {
  readonly #client: SubscriptionClient;
  readonly #payload: Payload;
  readonly #sink: Sink;
  readonly #hooks: ResumingHooks;
  /**
   * The variables are updated in place. If the wrapped client retries by itself, it then also
   * resumes from the latest revision.
   */
  readonly #variables: Record<string, unknown>;
  readonly #extensions: Record<string, unknown>;
  readonly #revisionVariable: string;
  readonly #timeVariable: string | undefined;
  readonly #backoff = new Backoff(RETRY);
  /** The number of the current attempt. Incrementing it disables the callbacks of that attempt. */
  #attemptNumber = 0;
  #attemptHasResults = false;
  #isOver = false;
  #unsubscribe: (() => void) | undefined;
  #idleOrRetryTimer: ReturnType<typeof setTimeout> | undefined;

  /** Throws `KvError` if the document has no variable to resume with. */
  constructor(client: SubscriptionClient, payload: Payload, sink: Sink, hooks: ResumingHooks) {
    this.#client = client;
    this.#revisionVariable = revisionVariableOf(payload.query);
    this.#timeVariable = timeVariableOf(payload.query);
    this.#variables = { ...payload.variables };
    // `store: null` asks the gateway to send the store's id with the first result.
    this.#extensions = { store: null, ...payload.extensions };
    this.#payload = { ...payload, variables: this.#variables, extensions: this.#extensions };
    this.#sink = sink;
    this.#hooks = hooks;
    this.#subscribe();
  }

  close(): void {
    if (this.#finish()) this.#sink.complete();
  }

  #subscribe(): void {
    const attempt = this.#attemptNumber;
    const isCurrent = (): boolean => attempt === this.#attemptNumber;
    this.#attemptHasResults = false;
    this.#resetIdleTimer();
    this.#unsubscribe = this.#client.subscribe(this.#payload, {
      next: (result) => {
        if (isCurrent()) this.#receive(result);
      },
      error: (error) => {
        if (!isCurrent()) return;
        const willRetry = this.#retryIfRecoverable(error);
        if (!willRetry) this.#fail(withMessage(error));
      },
      // A watch never completes by itself.
      complete: () => {
        if (isCurrent())
          this.#scheduleRetry(new KvError('UNAVAILABLE', 'the connection was closed'));
      },
    });
  }

  /** The store refuses a time beside a revision. */
  #resumeAfter(revision: unknown): void {
    this.#variables[this.#revisionVariable] = revision;
    if (this.#timeVariable !== undefined) this.#variables[this.#timeVariable] = null;
  }

  #receive(result: Result): void {
    // A subscription has one root field, whose name may be an alias.
    const [change] = Object.values(result.data ?? {}) as ({ revision?: unknown } | null)[];
    if (!change) {
      // graphql-sse reports the error that ends a subscription as a result.
      const { errors = [] } = result;
      const willRetry = this.#retryIfRecoverable(errors);
      if (!willRetry) this.#fail(errors);
      return;
    }
    if (change.revision === undefined) return this.#fail(notResumable());
    if (!this.#sink.skipsHistory) this.#resumeAfter(change.revision);
    const { store } = (result.extensions ?? {}) as { readonly store?: string };
    if (store !== undefined) this.#extensions['store'] = store;
    this.#attemptHasResults = true;
    this.#backoff.reset();
    this.#resetIdleTimer();
    try {
      this.#sink.next(result);
    } catch (error) {
      // Fail now: the client would report the sink's exception as a broken connection, and a retry
      // would hide it.
      this.#fail(error);
    }
  }

  /** Schedules another attempt and returns true, or returns false if the error is final. */
  #retryIfRecoverable(error: unknown): boolean {
    // This attempt has had results, so its credentials were valid and have since expired. The
    // caller may have renewed them, but only a new connection sends the new credentials.
    const haveCredentialsExpired = this.#attemptHasResults && isUnauthenticated(error);
    if (haveCredentialsExpired) {
      this.#dropConnectionAndRetry(error);
      return true;
    }
    if (!isInterruption(error)) return false;
    this.#scheduleRetry(error);
    return true;
  }

  #resetIdleTimer(): void {
    clearTimeout(this.#idleOrRetryTimer);
    this.#idleOrRetryTimer = setTimeout(() => {
      this.#dropConnectionAndRetry(
        new KvError('UNAVAILABLE', `the store has sent nothing for ${IDLE_TIMEOUT_MS / 1_000} s`),
      );
    }, IDLE_TIMEOUT_MS);
  }

  #dropConnectionAndRetry(error: unknown): void {
    this.#client.terminate?.();
    this.#scheduleRetry(error);
  }

  #scheduleRetry(error: unknown): void {
    this.#abandonAttempt();
    this.#idleOrRetryTimer = setTimeout(
      () => this.#subscribe(),
      withJitter(this.#backoff.nextMs()),
    );
    this.#sink.interrupted?.();
    this.#hooks.onRetry?.(error);
  }

  #fail(error: unknown): void {
    if (this.#finish()) this.#sink.error(error);
  }

  /** Returns false if the subscription had already ended. */
  #finish(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    this.#abandonAttempt();
    return true;
  }

  #abandonAttempt(): void {
    this.#attemptNumber++;
    clearTimeout(this.#idleOrRetryTimer);
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
  }
}

/** Overwrites comments with spaces and strings with quotes, so that all offsets stay the same. */
export function withoutStrings(query: string): string {
  return query.replace(STRINGS_AND_COMMENTS, (text) =>
    (text.startsWith('#') ? ' ' : '"').repeat(text.length),
  );
}

/** Returns `from` for a query with `fromRevision: $from`. Exactly one such variable must exist. */
function revisionVariableOf(query: string): string {
  const uses = withoutStrings(query).matchAll(FROM_REVISION);
  const [name, other] = new Set(Array.from(uses, (use) => use[1]));
  if (name === undefined || other !== undefined) throw notResumable();
  return name;
}

function timeVariableOf(query: string): string | undefined {
  const use = TIME.exec(withoutStrings(query));
  if (use === null || use[1] !== undefined) return use?.[1];
  throw new KvError(
    'INVALID_ARGUMENT',
    'to resume, a subscription needs a variable for time, as in watch(time: $time, fromRevision: $from)',
  );
}

function notResumable(): KvError {
  return new KvError('INVALID_ARGUMENT', NOT_RESUMABLE);
}
