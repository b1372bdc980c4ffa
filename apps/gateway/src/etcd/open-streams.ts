/**
 * Tracks the open streams of the etcd port. Ends a stream when its credentials are revoked, when it
 * requires a leader and there is none, when this region may not serve, or when the gateway stops.
 *
 * Invariant: a stream ends at most a minute after the authenticator begins to refuse its credentials.
 */
import { type Failure, failure } from '@kvstore/contract';
import type { Authenticator } from '@kvstore/service';
import { EtcdErrors, type EtcdKeyspace } from '@kvstore/features/etcd/api';
import { crash } from '@kvstore/std';
import type { OpenStream } from './open-stream.ts';

const TICK_MS = 1_000;
/** Long enough that an ordinary election does not end streams. */
const LEADERLESS_TICKS_MAX = 3;
const VERIFY_TICKS = 60;
const STOPPING = failure('UNAVAILABLE', 'the gateway is stopping');

export class OpenStreams {
  readonly #authenticator: Authenticator;
  readonly #keyspace: EtcdKeyspace;
  /** Returns an error while this region may not serve etcd clients, because its data is not current. */
  readonly #regionRefusal: () => Failure | undefined;
  readonly #open = new Set<OpenStream>();
  /** Set only while there are streams, so that an idle gateway can sleep. */
  #ticker: NodeJS.Timeout | undefined;
  #ticks = 0;
  #leaderlessTicks = 0;
  #isStopped = false;

  constructor(
    authenticator: Authenticator,
    keyspace: EtcdKeyspace,
    regionRefusal: () => Failure | undefined,
  ) {
    this.#regionRefusal = regionRefusal;
    this.#authenticator = authenticator;
    this.#keyspace = keyspace;
    authenticator.onRevoked(() =>
      this.#endStreams((stream) => stream.context.client.caller.revoked),
    );
  }

  add(stream: OpenStream): void {
    const refusal = this.#isStopped ? STOPPING : this.#regionRefusal();
    if (refusal !== undefined) stream.end(refusal);
    // The signal is aborted if the stream has ended, whether just above or earlier.
    if (stream.signal.aborted) return;
    this.#open.add(stream);
    this.#ticker ??= setInterval(() => this.#tick(), TICK_MS).unref();
    stream.signal.addEventListener('abort', () => {
      this.#open.delete(stream);
      if (this.#open.size > 0) return;
      clearInterval(this.#ticker);
      this.#ticker = undefined;
    });
  }

  /** Ends all streams. Clients resume at another gateway, or at this one after it restarts. */
  stop(): void {
    this.#isStopped = true;
    this.#endStreams(() => STOPPING);
  }

  #tick(): void {
    const refusal = this.#regionRefusal();
    if (refusal !== undefined) this.#endStreams(() => refusal);
    this.#leaderlessTicks = this.#keyspace.hasLeader ? 0 : this.#leaderlessTicks + 1;
    if (this.#leaderlessTicks >= LEADERLESS_TICKS_MAX)
      this.#endStreams(({ exchange }) =>
        exchange.requiresLeader ? EtcdErrors.noLeader : undefined,
      );
    this.#ticks++;
    if (this.#ticks % VERIFY_TICKS === 0) this.#verifyAgain().catch(crash);
  }

  /**
   * Verifies the credentials of all open streams again, one at a time, because there may be
   * thousands. The results are not needed: a refusal triggers `onRevoked`, whose listener ends the
   * streams.
   */
  async #verifyAgain(): Promise<void> {
    const all = new Set([...this.#open].map(({ exchange }) => exchange.credentials));
    for (const credentials of all) await this.#authenticator.verify(credentials);
  }

  #endStreams(failureFor: (stream: OpenStream) => Failure | undefined): void {
    for (const stream of this.#open) {
      const why = failureFor(stream);
      if (why !== undefined) stream.end(why);
    }
  }
}
