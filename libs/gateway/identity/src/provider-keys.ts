/**
 * Schedules the fetching of a provider's keys: at startup, every hour, and when a token fits no
 * known key. Such tokens may be forged, so they cause at most one request every 30 s. A failed
 * fetch is retried after 30 s, or after 5 s while no keys are known.
 *
 * Invariant: a failed fetch leaves the known keys unchanged.
 */
import type { Shutdown } from '@kvstore/lifecycle';
import { type EventLog, rarely } from '@kvstore/lifecycle/logs';
import { ProxyError } from '@kvstore/outbound';
import { type Clock, crash, type Timer, type Timers } from '@kvstore/std';
import { isSameKeySet, type KeySet } from './key-set.ts';

export interface ProviderKeysOptions {
  /** Rejects with an `Error` whose message is the cause. */
  readonly fetch: () => Promise<KeySet>;
  readonly onChange: (keys: KeySet) => void;
  readonly log: EventLog;
  readonly shutdown: Shutdown;
  readonly time: Clock & Timers;
}

const REFRESH_MS = 3_600_000;
const FETCH_INTERVAL_MS_MIN = 30_000;
/** The shorter retry interval until the first keys arrive, because every token is refused until then. */
const INITIAL_RETRY_MS = 5_000;

export class ProviderKeys {
  readonly #options: ProviderKeysOptions;
  readonly #warn: () => void;
  #keys: KeySet | undefined;
  /** The error of the last fetch. */
  #lastError: unknown;
  #lastFetchMs = Number.NEGATIVE_INFINITY;
  #fetching: Promise<void> | undefined;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: ProviderKeysOptions) {
    this.#options = options;
    const { log, shutdown } = options;
    this.#warn = rarely(() =>
      log.event('warn', 'the keys of the identity provider cannot be fetched', {
        cause: this.#lastError instanceof Error ? this.#lastError.message : String(this.#lastError),
        consequence: this.#keys ? 'the known keys stay valid' : 'every token is refused',
        remedy:
          this.#lastError instanceof ProxyError
            ? 'Check outbound_proxy, and whether that proxy works and can reach the provider.'
            : 'Check that the address is correct and that the provider is reachable from this machine.',
      }),
    );
    shutdown.add('keys of the identity provider', async () => {
      this.#isClosed = true;
      this.#timer?.cancel();
    });
    this.refreshIfDue().catch(crash);
  }

  /** Resolves when the provider has answered or failed, and at once if it was asked a short while ago. Never rejects. */
  refreshIfDue(): Promise<void> {
    const isDue = this.#options.time.monotonicMs() - this.#lastFetchMs >= FETCH_INTERVAL_MS_MIN;
    if (this.#fetching === undefined && isDue) this.#startFetch();
    return this.#fetching ?? Promise.resolve();
  }

  #startFetch(): void {
    const { time } = this.#options;
    this.#lastFetchMs = time.monotonicMs();
    this.#timer?.cancel();
    this.#fetching = this.#fetch().then((isAnswered) => {
      this.#fetching = undefined;
      if (this.#isClosed) return;
      const retryMs = this.#keys === undefined ? INITIAL_RETRY_MS : FETCH_INTERVAL_MS_MIN;
      const nextMs = isAnswered ? REFRESH_MS : retryMs;
      this.#timer = time.after(nextMs, () => this.#startFetch());
    });
  }

  /** Returns true if the keys were fetched, whether or not they have changed. */
  async #fetch(): Promise<boolean> {
    try {
      const keys = await this.#options.fetch();
      if (this.#keys === undefined || !isSameKeySet(this.#keys, keys)) {
        this.#keys = keys;
        this.#options.onChange(keys);
      }
      return true;
    } catch (error) {
      this.#lastError = error;
      this.#warn();
      return false;
    }
  }
}
