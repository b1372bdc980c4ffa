/**
 * Sends the requests of one endpoint, and gets rid of its dead connections.
 *
 * If a NAT has forgotten one connection, it has probably forgotten the idle ones too, and each would
 * cost another attempt. A dispatcher cannot be asked for a new connection. So the next request is
 * preceded by health checks, which occupy the idle connections and close those that do not answer.
 */
import { nowMs, setImmediate } from '../../runtime/clock.ts';
import { Deadline } from '../deadline.ts';
import { REQUESTS_IN_FLIGHT_MAX } from '../lane.ts';
import type { WireRequest } from '../wire.ts';
import { Exchange, type ExchangeListener } from './exchange.ts';
import type { Dispatcher } from './node.ts';
import { lendRealImmediate } from './real-immediate.ts';

const PROBE = { method: 'GET', path: '/livez', headers: {} };
const PROBE_MS = 1_000;
/** An answer within this time shows that the event loop has just read the sockets. */
const RECENT_MS = 5;
/** undici rests a connection for a turn of the event loop after each response. */
const CONNECTIONS_PER_CALLER = 2;

export class Origin {
  readonly #origin: string;
  readonly #pathPrefix: string;
  readonly #defaultHeaders: WireRequest['headers'];
  #inFlight = 0;
  #lastAnswerAt = -Infinity;
  /** The most requests that were in flight at an answer, since the last probe. */
  #callersMax = 0;
  #needsProbe = false;
  /** The connections that the last health checks and their request may have left idle. */
  #leftByProbe = 0;

  constructor(baseUrl: string, defaultHeaders: WireRequest['headers']) {
    this.#origin = new URL(baseUrl).origin;
    this.#pathPrefix = baseUrl.slice(this.#origin.length);
    this.#defaultHeaders = defaultHeaders;
  }

  send(
    dispatcher: Dispatcher,
    request: WireRequest,
    deadline: Deadline,
    listener: ExchangeListener,
  ): void {
    const startedAt = nowMs();
    this.#inFlight++;
    const exchange = new Exchange(deadline, {
      onAnswer: (answer) => {
        this.#lastAnswerAt = nowMs();
        this.#callersMax = Math.max(this.#callersMax, this.#inFlight--);
        listener.onAnswer(answer);
      },
      onFailure: (failure) => {
        this.#inFlight--;
        // A gateway that answers other requests is only slow, and needs no further load.
        if (failure.isConnectionDead && this.#lastAnswerAt <= startedAt) this.#needsProbe = true;
        listener.onFailure(failure);
      },
    });
    const start = (): void => {
      if (exchange.hasEnded) return;
      if (this.#needsProbe) this.#probeIdleConnections(dispatcher);
      this.#dispatch(dispatcher, request, exchange);
    };
    // While the program computed, an idle connection may have been closed, or got bytes that would
    // pass for this answer. The event loop reads the sockets between two immediates.
    if (startedAt - this.#lastAnswerAt < RECENT_MS) start();
    else setImmediate?.(() => setImmediate?.(start));
  }

  #probeIdleConnections(dispatcher: Dispatcher): void {
    this.#needsProbe = false;
    if (this.#callersMax === 0) return;
    const idleMax = Math.min(
      Math.max(this.#callersMax * CONNECTIONS_PER_CALLER, this.#leftByProbe),
      REQUESTS_IN_FLIGHT_MAX * CONNECTIONS_PER_CALLER,
    );
    this.#callersMax = 0;
    this.#leftByProbe = idleMax + 1;
    for (let i = 0; i < idleMax; i++) {
      const deadline = new Deadline(PROBE_MS);
      const stop = (): void => deadline.stop();
      const exchange = new Exchange(deadline, { onAnswer: stop, onFailure: stop });
      this.#dispatch(dispatcher, PROBE, exchange);
    }
  }

  #dispatch(
    dispatcher: Dispatcher,
    request: Omit<WireRequest, 'baseUrl'>,
    exchange: Exchange,
  ): void {
    const giveBack = lendRealImmediate();
    const options = {
      origin: this.#origin,
      path: this.#pathPrefix + request.path,
      method: request.method,
      headers: { ...this.#defaultHeaders, ...request.headers },
      body: request.body ?? null,
      // The deadline limits the request, so undici needs no timers.
      headersTimeout: 0,
      bodyTimeout: 0,
      // With faked timers, a WebSocket or `fetch` that found this connection idle would hang.
      reset: giveBack === undefined ? null : true,
    };
    try {
      dispatcher.dispatch(options, exchange);
    } catch (error) {
      exchange.onError(error as Error);
    } finally {
      giveBack?.();
    }
  }
}
