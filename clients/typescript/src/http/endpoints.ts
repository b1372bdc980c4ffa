/**
 * Load balancing over the gateways that a client knows. A request goes to the gateway that is
 * expected to answer soonest, based on its latency and its requests in flight.
 *   - The recorded latency of an unused gateway decays, so even a slow one is tried again.
 *   - A gateway that has failed is skipped during a "cooldown", which grows with each failure. If
 *     all gateways are in their cooldown, the one whose cooldown ends first is used.
 *   - A gateway that has timed out is "avoided": it is used only while the others fail, because
 *     each attempt there may stall a call.
 */
import { checkText } from '../model/checks.ts';
import { KvError } from '../model/errors.ts';
import { Backoff } from '../runtime/backoff.ts';
import { nowMs } from '../runtime/clock.ts';

const HALF_LIFE_MS = 5_000;
/** The weight of a new sample in the moving average of latency. */
const SAMPLE_WEIGHT = 0.2;
const COOLDOWN = { pauseMsMin: 100, pauseMsMax: 10_000 };
const AVOID_MS = 300_000;

export interface Endpoint {
  /** The base URL, without a trailing slash. */
  readonly url: string;
  latencyMs: number;
  /** The time of the last answer, or 0 if there was none. The average latency decays from then on. */
  lastAnswerAt: number;
  inFlight: number;
  readonly backoff: Backoff;
  /** After a failure, the endpoint is skipped until this time. */
  cooldownUntil: number;
  /**
   * Set after a timeout. Until this time, the endpoint is chosen only if all others are in their
   * cooldown or are avoided too.
   */
  avoidedUntil: number;
}

export class Endpoints {
  readonly all: readonly Endpoint[];

  constructor(addresses: readonly string[]) {
    if (addresses.length === 0) {
      throw new KvError('INVALID_ARGUMENT', 'a client needs the address of at least one gateway');
    }
    this.all = [...new Set(addresses.map(urlOf))].map((url) => ({
      url,
      latencyMs: 0,
      lastAnswerAt: 0,
      inFlight: 0,
      backoff: new Backoff(COOLDOWN),
      cooldownUntil: 0,
      avoidedUntil: 0,
    }));
  }

  /**
   * Chooses the endpoint for the next attempt. `lastFailed` is the one where the previous attempt failed.
   * It gets a short extra cooldown, so that others are preferred.
   */
  pick(lastFailed?: Endpoint): Endpoint {
    if (this.all.length === 1) return this.all[0] as Endpoint;
    const now = nowMs();
    const costOf = (each: Endpoint): number => {
      if (each.avoidedUntil > now) return Number.MAX_VALUE;
      const halfLives = (now - each.lastAnswerAt) / HALF_LIFE_MS;
      const decayedLatencyMs = each.latencyMs * 2 ** -halfLives;
      // Add 1 to each factor, so that a zero in one does not cancel out the other.
      return (decayedLatencyMs + 1) * (each.inFlight + 1);
    };
    // The endpoint with the shortest remaining cooldown wins. The lowest cost breaks a tie.
    let best: Endpoint | undefined;
    let bestCooldownMs = Infinity;
    let bestCost = Infinity;
    for (const each of this.all) {
      const extraCooldownMs = each === lastFailed ? COOLDOWN.pauseMsMin : 0;
      const cooldownMs = Math.max(each.cooldownUntil - now, 0) + extraCooldownMs;
      const cost = costOf(each);
      if (cooldownMs > bestCooldownMs) continue;
      if (cooldownMs === bestCooldownMs && cost >= bestCost) continue;
      best = each;
      bestCooldownMs = cooldownMs;
      bestCost = cost;
    }
    return best as Endpoint;
  }

  recordAnswer(endpoint: Endpoint, latencyMs: number): void {
    const isFirstAnswer = endpoint.lastAnswerAt === 0;
    const before = isFirstAnswer ? latencyMs : endpoint.latencyMs;
    endpoint.latencyMs = before + (latencyMs - before) * SAMPLE_WEIGHT;
    endpoint.lastAnswerAt = nowMs();
    endpoint.backoff.reset();
    endpoint.cooldownUntil = 0;
    endpoint.avoidedUntil = 0;
  }

  recordFailure(endpoint: Endpoint): void {
    endpoint.cooldownUntil = nowMs() + endpoint.backoff.nextMs();
  }

  recordTimeout(endpoint: Endpoint): void {
    endpoint.avoidedUntil = nowMs() + AVOID_MS;
  }

  /**
   * Deprioritizes a gateway whose region is not the primary, or that serves another store. That
   * seldom changes, so the gateway gets the longest cooldown at once.
   */
  deprioritize(endpoint: Endpoint): void {
    endpoint.cooldownUntil = nowMs() + COOLDOWN.pauseMsMax;
  }
}

/** Normalizes an address to a base URL. The scheme defaults to `http://`, and `/api/v1` is implied. */
function urlOf(address: string): string {
  checkText(address, 'the address of a gateway');
  const text = /^[a-z][a-z\d+.-]*:\/\//i.test(address) ? address : `http://${address}`;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !isHttpBaseUrl(url)) {
    const advice = address.includes('@') ? ', and give the credentials separately' : '';
    throw new KvError(
      'INVALID_ARGUMENT',
      `${JSON.stringify(addressWithoutSecrets(address))} is not a gateway address: write http://HOST:PORT${advice}`,
    );
  }
  return `${url.origin}${url.pathname.replace(/(?:\/api\/v1)?\/*$/, '')}`;
}

function isHttpBaseUrl(url: URL): boolean {
  if (url.search !== '' || url.hash !== '') return false;
  return /^https?:$/.test(url.protocol) && url.username === '';
}

/** Hides the user, password and query of an address for a message. It need not be a valid URL. */
function addressWithoutSecrets(address: string): string {
  return address.replace(/^(\w+:\/\/)?.*@/s, '$1***@').replace(/([?#]).+/s, '$1***');
}
