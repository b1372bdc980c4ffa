/**
 * The time limit of an adapter that works within a web request, which must not hang while the store
 * is down. A timeout that the program has set, for the adapter or its client, replaces the limit.
 */
import { contextOf, type KvClient } from '../../kv-client.ts';
import { KvError } from '../../model/errors.ts';
import { type CallOptions, callOptionsOf } from '../../model/options.ts';
import { clearTimeout, nowMs, setTimeout } from '../../runtime/clock.ts';
import type { AdapterCallOptions } from './adapter-client.ts';

/** Leaves a web request time to answer within two seconds. */
export const REQUEST_TIMEOUT_MS = 1_600;
/** Lets a call that has not waited fail with its own error, which names the cause. */
const MARGIN_MS = 100;

export class AdapterCalls {
  readonly options: CallOptions;
  readonly #kv: KvClient;
  readonly #limitMs: number;

  constructor(kv: KvClient, given: AdapterCallOptions, timeoutMs: number) {
    this.options = { ...callOptionsOf(given), defaultTimeout: `${timeoutMs}ms` };
    this.#kv = kv;
    this.#limitMs = timeoutMs + MARGIN_MS;
  }

  /**
   * Fails when the store has answered nothing for the limit. The timeout alone does not ensure that,
   * because it starts again for a call that has waited behind another one.
   */
  async run<Result>(operation: (options: CallOptions) => Promise<Result>): Promise<Result> {
    const { transport } = contextOf(this.#kv).pipeline;
    const result = operation(this.options);
    if (this.options.timeout !== undefined || transport.settings.isTimeoutChosen) return result;
    const silence = Promise.withResolvers<never>();
    const check = (): void => {
      const leftMs = transport.lastProgressAt + this.#limitMs - nowMs();
      if (leftMs > 0) timer = setTimeout(check, leftMs);
      else silence.reject(silenceError(this.#limitMs));
    };
    let timer = setTimeout(check, this.#limitMs);
    return Promise.race([result, silence.promise]).finally(() => clearTimeout(timer));
  }
}

function silenceError(ms: number): KvError {
  const message = `the store has answered nothing for ${ms} ms, and a write may still be applied: to wait longer, set the option timeout`;
  return new KvError('DEADLINE_EXCEEDED', message);
}
