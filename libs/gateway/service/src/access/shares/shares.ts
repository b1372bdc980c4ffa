/**
 * Keeps guests and single people from taking all of what the callers of a gateway have in common.
 * Only isolated users (`isIsolated`) have a share. All guests are one user, and have a larger one.
 *
 * This file counts what is refused beyond a share. The memory for answers and for request bodies
 * makes its callers wait instead, so `AnswerBudget` and `ByteSemaphore` apply a `Share` themselves.
 *
 * Invariant: on all threads together, a user holds at most its share of each `Resource`.
 */
import { type Failure, isFailure, Limits } from '@kvstore/contract';
import type { Share } from '@kvstore/std';
import type { KnownUser } from '../rights/known-user.ts';
import { rateLimitFailure } from '../rate-limits/limits.ts';
import { CellMeter, type Meter, type OpenMeter } from '../rate-limits/meter.ts';
import { isIsolated } from '../rights/rules.ts';

/** `watch memory` is in bytes. A request that waits for a change is among the `open watches`. */
export type Resource = 'open watches' | 'watch memory' | 'uploads' | 'reads of large values';

export interface Holding {
  readonly kind: 'holding';
  /** Further calls have no effect. */
  release(): void;
}

/** Takes from the share of one caller. */
export interface ShareHolder {
  /** Undefined if the caller has no share, and may take all. */
  readonly share: Share | undefined;
  /** See `Shares.hold`. */
  hold(resource: Resource, amount?: number, key?: object): Holding | Failure;
}

/** The holding of a caller without a share. */
export const UNCOUNTED: Holding = { kind: 'holding', release: () => undefined };
export const UPLOADS_MAX = 128;
export const LARGE_READS_MAX = 256;

const GUESTS_FRACTION = 1 / 2;
const PERSON_FRACTION = 1 / 8;
/** A user's own limit `watches` raises its share of the watches, but not beyond this. */
const RAISED_FRACTION_MAX = 3 / 4;
/**
 * Scales the shares of watches where memory limits their number. That limit counts on memory that
 * others leave unused, but these callers can use up all their other shares at the same time.
 */
const LOW_MEMORY_FACTOR = 1 / 2;

export function shareOf(user: KnownUser): Share | undefined {
  if (!isIsolated(user)) return undefined;
  return { owner: user.username, fraction: user.isGuest ? GUESTS_FRACTION : PERSON_FRACTION };
}

export class Shares {
  readonly watchersMax: number;
  readonly #openMeter: OpenMeter;
  /** The meters in use on this thread. */
  readonly #meters = new CountedHoldings<Meter>();
  readonly #holdingsByKey = new WeakMap<object, CountedHoldings<Holding>>();

  constructor(
    watchersMax: number = Limits.watchersMax,
    openMeter: OpenMeter = () => new CellMeter(),
  ) {
    this.watchersMax = watchersMax;
    this.#openMeter = openMeter;
  }

  /**
   * Takes `amount`, an integer, from the user's share. A user's holdings with the same `key` stand
   * for one object, and count once.
   */
  hold(user: KnownUser, resource: Resource, amount = 1, key?: object): Holding | Failure {
    const share = shareOf(user);
    if (share === undefined) return UNCOUNTED;
    if (key === undefined) return this.#take(user, share, resource, amount);
    const holdings = this.#holdingsByKey.get(key) ?? new CountedHoldings<Holding>();
    this.#holdingsByKey.set(key, holdings);
    const holding = holdings.get(share.owner) ?? this.#take(user, share, resource, amount);
    if (isFailure(holding)) return holding;
    return holdings.add(share.owner, holding, (isLast) => {
      if (isLast) holding.release();
    });
  }

  #take(user: KnownUser, share: Share, resource: Resource, amount: number): Holding | Failure {
    const name = `${resource}: ${share.owner}`;
    const meter = this.#meters.get(name) ?? this.#openMeter('share', name);
    const count = this.#countMaxOf(user, share, resource);
    const isMemory = resource === 'watch memory';
    if (meter.tryHold(isMemory ? count * Limits.watcherBytes : count, amount))
      return this.#meters.add(name, meter, () => meter.release(amount));
    const what = isMemory
      ? `${count} open watches (fewer with large GraphQL documents)`
      : undefined;
    return rateLimitFailure(share.owner, what ?? `${count} ${resource}`);
  }

  #countMaxOf({ watches = 0 }: KnownUser, { fraction }: Share, resource: Resource): number {
    if (resource === 'uploads') return UPLOADS_MAX * fraction;
    if (resource === 'reads of large values') return LARGE_READS_MAX * fraction;
    const raised = Math.min(watches, this.watchersMax * RAISED_FRACTION_MAX);
    const factor = this.watchersMax < Limits.watchersMax ? LOW_MEMORY_FACTOR : 1;
    return Math.floor(Math.max(this.watchersMax * fraction * factor, raised));
  }
}

/** Keeps a value under a name for as long as it has holdings. */
class CountedHoldings<Value> {
  readonly #byName = new Map<string, { readonly value: Value; holdings: number }>();

  get(name: string): Value | undefined {
    return this.#byName.get(name)?.value;
  }

  add(name: string, value: Value, onReleased: (isLast: boolean) => void): Holding {
    const entry = this.#byName.get(name) ?? { value, holdings: 0 };
    this.#byName.set(name, entry);
    entry.holdings += 1;
    let isReleased = false;
    const release = (): void => {
      if (isReleased) return;
      isReleased = true;
      entry.holdings -= 1;
      if (entry.holdings === 0) this.#byName.delete(name);
      onReleased(entry.holdings === 0);
    };
    return { kind: 'holding', release };
  }
}
