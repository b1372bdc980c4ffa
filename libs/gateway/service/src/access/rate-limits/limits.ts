/**
 * The rate limits of users and namespaces at this gateway. After an idle period, a burst of one
 * second's allowance is admitted. Requests and written bytes are limited per user and per
 * namespace, and open watches per user. A request is charged to its user's request rate by
 * `chargeRequest`, and to the other rates by `chargeRead` or `chargeWrite`.
 *
 * A request may make several cluster calls, such as for the chunks of an upload. Only the first
 * call can be refused. If a later call (`isFollowUp`) could be refused, a large request would use
 * up its allowance partway through on every retry, and never finish. For the same reason, the first
 * item of a batch decides for all of them (`partOf`), although each item is counted.
 *
 * A write counts with all bytes of its command. A watch and the pages of its snapshots count as
 * requests.
 *
 * A meter tracks the usage of one user or namespace. The meters of idle users are dropped, so only
 * active users take memory.
 */
import type { RequestStep } from '@kvstore/cluster-client';
import { failure, type Failure } from '@kvstore/contract';
import { CHUNK_BYTES_MAX, type DefinitionKinds, type WriteRequest } from '@kvstore/state-machine';
import { encodedBytesOf } from '../../kv/check-write.ts';
import type { Access } from '../access.ts';
import type { NamespaceLimit } from '../access-document.ts';
import type { KnownUser } from '../rights/known-user.ts';
import { CellMeter, type Meter, type OpenMeter, type Rate } from './meter.ts';
import { needsOfWrite } from '../rights/need.ts';

const SECOND_MS = 1_000;
const SWEEP_SIZE_MIN = 1_000;

/** An amount to count against one limit. */
interface Charge {
  readonly holder: KnownUser | NamespaceLimit;
  readonly rate: Rate;
  readonly perSecond: number;
  readonly amount: number;
}

export class Limits {
  readonly #access: Access;
  readonly #definitionKinds: DefinitionKinds;
  readonly #openMeter: OpenMeter;
  readonly #userMeters = new Map<string, Meter>();
  readonly #namespaceMeters = new Map<string, Meter>();
  /** The verdict on each running batch, by its `partOf`. */
  readonly #batchVerdicts = new WeakMap<object, Failure | 'admitted'>();
  #nextSweepAtSize = SWEEP_SIZE_MIN;

  constructor(
    access: Access,
    kinds: DefinitionKinds,
    openMeter: OpenMeter = () => new CellMeter(),
  ) {
    this.#openMeter = openMeter;
    this.#access = access;
    this.#definitionKinds = kinds;
    access.onChange(() => {
      for (const [namespace, meter] of this.#namespaceMeters) {
        if (access.rules.namespaceLimitOf(namespace) !== undefined) continue;
        meter.clear();
        this.#namespaceMeters.delete(namespace);
      }
    });
  }

  /** Charges one request of any kind to the user's rate limit. */
  chargeRequest(user: KnownUser): Failure | undefined {
    const charge = chargeOf(user, 'requests_per_second', 1);
    return charge && this.#tryCharge([charge]);
  }

  /** Charges a read to the namespace's request rate. */
  chargeRead(namespace: string, step: RequestStep): Failure | undefined {
    const namespaceLimit = this.#access.rules.namespaceLimitOf(namespace);
    const requestLimit = requestLimitOf(namespaceLimit, step.allowance);
    const charge = chargeOf(requestLimit, 'requests_per_second', requestCountOf(step));
    return charge && this.#chargeStep(step, [charge]);
  }

  /** Charges the opening of a watch, or a further page of a snapshot, to both request rates. */
  chargeWatch(user: KnownUser | undefined, namespace: string): Failure | undefined {
    const charges = [user, this.#access.rules.namespaceLimitOf(namespace)]
      .map((holder) => chargeOf(holder, 'requests_per_second', 1))
      .filter((charge) => charge !== undefined);
    return this.#tryCharge(charges);
  }

  /**
   * Charges a write to the user's byte rate, and to the namespace's request and byte rates. A large
   * value may exceed the limit. Later writes are refused until the excess is paid off.
   */
  chargeWrite(
    user: KnownUser | undefined,
    request: WriteRequest & RequestStep,
  ): Failure | undefined {
    const namespaceLimit = this.#access.rules.namespaceLimitOf(request.namespace);
    if (user?.bytes_per_second === undefined && namespaceLimit === undefined) return undefined;
    // Administrative commands (those that need a permission on the cluster) carry a namespace too.
    // They are exempt, so that the namespace's clients cannot prevent a change of its limit.
    if (needsOfWrite(request, this.#definitionKinds)[0]?.service === 'cluster') return undefined;
    const hasByteLimit = (user?.bytes_per_second ?? namespaceLimit?.bytes_per_second) !== undefined;
    const bytes = hasByteLimit ? commandBytesOf(request) : 0;
    const requestLimit = requestLimitOf(namespaceLimit, allowanceOf(request));
    const charges = [
      chargeOf(user, 'bytes_per_second', bytes),
      chargeOf(requestLimit, 'requests_per_second', requestCountOf(request)),
      chargeOf(namespaceLimit, 'bytes_per_second', bytes),
    ].filter((charge) => charge !== undefined);
    return this.#chargeStep(request, charges);
  }

  /** Counts a new watch, or refuses it. Call `releaseWatch` when a counted watch ends. */
  acquireWatch(user: KnownUser): Failure | undefined {
    const { watches: max, username } = user;
    if (max === undefined || this.#userMeter(username).tryHold(max, 1)) return undefined;
    return rateLimitFailure(username, `${max} open watches`);
  }

  releaseWatch({ watches, username }: KnownUser): void {
    if (watches !== undefined) this.#userMeter(username).release(1);
  }

  /**
   * Returns the user's meter. Idle meters are dropped whenever the number of meters has doubled,
   * which takes constant time on average.
   */
  #userMeter(username: string): Meter {
    const meters = this.#userMeters;
    if (meters.size >= this.#nextSweepAtSize) {
      const nowMs = performance.now();
      for (const [name, meter] of meters) if (meter.isIdle(nowMs)) meters.delete(name);
      this.#nextSweepAtSize = Math.max(2 * meters.size, SWEEP_SIZE_MIN);
    }
    return this.#getOrOpenMeter('user', username);
  }

  #getOrOpenMeter(kind: 'user' | 'namespace', name: string): Meter {
    const meters = kind === 'user' ? this.#userMeters : this.#namespaceMeters;
    let meter = meters.get(name);
    if (meter === undefined) {
      meter = this.#openMeter(kind, name);
      meters.set(name, meter);
    }
    return meter;
  }

  #meterOf(holder: Charge['holder']): Meter {
    return 'username' in holder
      ? this.#userMeter(holder.username)
      : this.#getOrOpenMeter('namespace', holder.namespace);
  }

  #chargeStep(
    { isFollowUp, partOf }: RequestStep,
    charges: readonly Charge[],
  ): Failure | undefined {
    const verdict = isFollowUp === true ? 'admitted' : partOf && this.#batchVerdicts.get(partOf);
    if (verdict === undefined) {
      const refusal = this.#tryCharge(charges);
      if (partOf !== undefined) this.#batchVerdicts.set(partOf, refusal ?? 'admitted');
      return refusal;
    }
    if (verdict !== 'admitted') return verdict;
    for (const charge of charges) this.#count(charge, { cannotBeRefused: true });
    return undefined;
  }

  /**
   * Checks all limits before it charges any, so that a refusal by one spends nothing of the others.
   * Only another thread that takes the last allowance in between can cause a partial charge.
   */
  #tryCharge(charges: readonly Charge[]): Failure | undefined {
    const refusal = charges.length > 1 ? this.#refusalWithLongestWait(charges) : undefined;
    if (refusal !== undefined) return refusal;
    for (const charge of charges) {
      const waitMs = this.#count(charge, { cannotBeRefused: false });
      if (waitMs > 0) return refusalOf(charge, waitMs);
    }
    return undefined;
  }

  #refusalWithLongestWait(charges: readonly Charge[]): Failure | undefined {
    let refusal: Failure | undefined;
    for (const charge of charges) {
      const { holder, rate, perSecond, amount } = charge;
      const waitMs = this.#meterOf(holder).waitMs(rate, perSecond, amount);
      if (waitMs > (refusal?.retryAfterMs ?? 0)) refusal = refusalOf(charge, waitMs);
    }
    return refusal;
  }

  /** Returns the milliseconds to wait, or 0 if the amount was counted. */
  #count(
    { holder, rate, perSecond, amount }: Charge,
    { cannotBeRefused }: { readonly cannotBeRefused: boolean },
  ): number {
    return this.#meterOf(holder).charge(rate, perSecond, amount, cannotBeRefused);
  }
}

/** Undefined if there is no such limit, or nothing to count. */
function chargeOf(
  holder: Charge['holder'] | undefined,
  rate: Rate,
  amount: number,
): Charge | undefined {
  const perSecond = holder?.[rate];
  if (holder === undefined || perSecond === undefined || amount === 0) return undefined;
  return { holder, rate, perSecond, amount };
}

/**
 * Each allowance has its own meter with the namespace's rate, which any change of the rules resets.
 * So leases and locks work while the excess of a large batch is paid off, and frequent checks of
 * locks cannot crowd out renewals.
 */
function requestLimitOf(
  limit: NamespaceLimit | undefined,
  allowance: RequestStep['allowance'],
): NamespaceLimit | undefined {
  if (limit === undefined || allowance === undefined) return limit;
  return { ...limit, namespace: `${limit.namespace} (${allowance})` };
}

function allowanceOf({ kind, allowance }: WriteRequest & RequestStep): RequestStep['allowance'] {
  if (kind === 'lease-keep-alive') return 'lease renewals';
  return kind === 'lease-revoke' ? 'releases' : allowance;
}

function requestCountOf({ isFollowUp }: RequestStep): number {
  return isFollowUp === true ? 0 : 1;
}

/**
 * The bytes that a write adds to the log. Renewals and releases are small, and free: a lock must
 * not be lost, or stay taken, while its holder pays off a large value.
 */
function commandBytesOf(request: WriteRequest & RequestStep): number {
  if (allowanceOf(request) !== undefined || request.kind === 'upload-discard') return 0;
  // The first chunk is charged in advance, when the upload begins, and not again when the chunk
  // arrives. So the byte rate also limits how many uploads can begin at once. An upload that
  // states no size (`bytes` is 0) pays for a full chunk.
  if (request.kind === 'upload-chunk') return request.n === 0 ? 0 : request.bytes.length;
  const prepaidBytes =
    request.kind === 'upload-begin' ? Math.min(request.bytes || Infinity, CHUNK_BYTES_MAX) : 0;
  return encodedBytesOf(request) + prepaidBytes;
}

function refusalOf({ holder, rate, perSecond }: Charge, waitMs: number): Failure {
  const who =
    'username' in holder ? holder.username : `All clients of the namespace ${holder.namespace}`;
  const unit = rate === 'requests_per_second' ? 'requests' : 'bytes';
  return rateLimitFailure(who, `${perSecond} ${unit} a second`, waitMs);
}

export function rateLimitFailure(who: string, what: string, waitMs = SECOND_MS): Failure {
  const detail = `${who} may have at most ${what} at this gateway.`;
  return failure('RATE_LIMITED', detail, { retryAfterMs: waitMs });
}
