/**
 * The source of a client's token. A token function may return another token for each caller, so
 * work that leaves its caller's async context takes `ofCaller()` with it.
 */
import { KvError } from '../model/errors.ts';
import { inCurrentContext, isPage } from '../runtime/async-context.ts';
import { addAbortListener, removeAbortListener } from '../runtime/abort.ts';
import { clearTimeout, setTimeout } from '../runtime/clock.ts';
import { currentToken, type Token } from './token.ts';

type TokenOrPromise = string | undefined | Promise<string | undefined>;

/** How often a token function that does not settle is called within a timeout. */
const CALLS_PER_TIMEOUT = 3;

export class Credentials {
  /** The token, or the function that the program has given. */
  readonly source: Token | undefined;
  /** Set if the token is the same for whoever reads it. */
  readonly #readBound: (() => TokenOrPromise) | undefined;

  private constructor(source: Token | undefined, readBound?: () => TokenOrPromise) {
    this.source = source;
    this.#readBound = readBound;
  }

  static of(token: Token | undefined): Credentials {
    if (typeof token !== 'function') {
      const checked = currentToken(token);
      return new Credentials(token, () => checked);
    }
    const credentials = new Credentials(token);
    // A page counts as one caller, so its concurrent calls share one call of the token function.
    return isPage() ? credentials.ofCaller() : credentials;
  }

  /**
   * The credentials of a request that `callers` share, because each of them had `token`. A retry
   * gets a newer token only if all of them have it.
   */
  static ofBatch(token: string | undefined, callers: readonly Credentials[]): Credentials {
    if (!callers.some((caller) => caller.canChange)) return callers[0] ?? Credentials.of(token);
    let isFirstAttempt = true;
    const readAll = async () => {
      const tokens = await Promise.all(callers.map(async (caller) => caller.read()));
      return new Set(tokens).size === 1 ? tokens[0] : token;
    };
    return new Credentials(() => {
      if (!isFirstAttempt) return readAll();
      isFirstAttempt = false;
      return token;
    });
  }

  get canChange(): boolean {
    return typeof this.source === 'function';
  }

  get dependsOnCaller(): boolean {
    return this.#readBound === undefined;
  }

  /** Returns credentials that always call the token function in the current async context. */
  ofCaller(): Credentials {
    if (!this.dependsOnCaller) return this;
    return new Credentials(
      this.source,
      inCurrentContext(() => this.read()),
    );
  }

  /** Like `ofCaller`, for work that outlasts outages: a failure of the token function becomes retryable. */
  forBackground(): Credentials {
    if (!this.canChange) return this;
    const caller = this.ofCaller();
    return new Credentials(this.source, async () => {
      try {
        return await caller.read();
      } catch (cause) {
        throw new KvError('UNAVAILABLE', 'the token function has failed', {
          retryable: true,
          cause,
        });
      }
    });
  }

  read(): TokenOrPromise {
    return this.#readBound ? this.#readBound() : currentToken(this.source);
  }

  /** Like `read`, with a timeout. A slow token function is called again, and the first result counts. */
  readWithin(timeoutMs: number, signal?: AbortSignal): TokenOrPromise {
    const first = this.read();
    if (typeof first !== 'object') return first;
    const intervalMs = timeoutMs / CALLS_PER_TIMEOUT;
    let timer: ReturnType<typeof setTimeout>;
    let abort: () => void;
    return new Promise<string | undefined>((resolve, reject) => {
      let calls = 1;
      const callAgain = (): void => {
        if (calls++ === CALLS_PER_TIMEOUT) return reject(timeoutError(timeoutMs));
        timer = setTimeout(callAgain, intervalMs);
        // A failure is ignored, because the function may refuse to run twice at once.
        Promise.resolve()
          .then(() => this.read())
          .then(resolve, () => undefined);
      };
      timer = setTimeout(callAgain, intervalMs);
      abort = () => reject(signal?.reason);
      addAbortListener(signal, abort);
      first.then(resolve, reject);
    }).finally(() => {
      clearTimeout(timer);
      removeAbortListener(signal, abort);
    });
  }
}

function timeoutError(ms: number): KvError {
  const message = `the token function has not returned a token within ${ms} ms`;
  return new KvError('DEADLINE_EXCEEDED', message, { retryable: true });
}
