/**
 * What a user, or all callers in a namespace, may ask of this gateway in a second. What was idle may ask
 * for one second's worth at once.
 *
 * Invariant: only the first step of a request is refused. A retry would stop at the same later step.
 * Invariant: only users and namespaces that the present rules name have a meter.
 */
import type { RequestStep } from '@kvstore/cluster-client';
import { failure, type Failure } from '@kvstore/contract';
import { CHUNK_BYTES_MAX, partsOf, type WriteRequest } from '@kvstore/state-machine';
import type { Access } from './access.ts';
import type { NamespaceLimit } from './access-document.ts';
import { needsOfWrite } from './need.ts';
import type { KnownUser } from './rules.ts';

type Rate = 'requests_per_second' | 'bytes_per_second';

const SECOND_MS = 1_000;

export class Limits {
  readonly #access: Access;
  readonly #meters = new Map<string, Meter>();
  readonly #ofNamespaces = new Map<string, Meter>();

  constructor(access: Access) {
    this.#access = access;
    access.onChange(() => {
      for (const username of this.#meters.keys()) {
        if (access.rules.userOf(username) === undefined) this.#meters.delete(username);
      }
      for (const namespace of this.#ofNamespaces.keys()) {
        const isLimited = access.rules.limitOf(namespace) !== undefined;
        if (!isLimited) this.#ofNamespaces.delete(namespace);
      }
    });
  }

  /** One request of any kind. */
  request(user: KnownUser): Failure | undefined {
    return this.#take(user, 'requests_per_second', 1);
  }

  read(namespace: string, { isFollowUp = false }: RequestStep): Failure | undefined {
    const limit = this.#access.rules.limitOf(namespace);
    return isFollowUp ? undefined : this.#take(limit, 'requests_per_second', 1);
  }

  /** A large value may exceed the limit, and the next ones wait for it. */
  write(user: KnownUser | undefined, request: WriteRequest & RequestStep): Failure | undefined {
    const limit = this.#access.rules.limitOf(request.namespace);
    if (user?.bytes_per_second === undefined && limit === undefined) return undefined;
    // Why: these name a namespace too, whose clients must not keep its limit from being changed.
    if (needsOfWrite(request)[0]?.service === 'cluster') return undefined;
    const { isFollowUp = false } = request;
    const bytes = valueBytesOf(request);
    return (
      this.#take(user, 'bytes_per_second', bytes, isFollowUp) ??
      this.#take(limit, 'requests_per_second', isFollowUp ? 0 : 1) ??
      this.#take(limit, 'bytes_per_second', bytes, isFollowUp)
    );
  }

  /** Undefined: it may be opened, and `release` has to be called when it ends. */
  watch(user: KnownUser): Failure | undefined {
    const { watches: max, username } = user;
    if (max === undefined) return undefined;
    const meter = meterIn(this.#meters, username);
    if (meter.watches >= max) return exceeded(username, `${max} open watches`);
    meter.watches += 1;
    return undefined;
  }

  release({ watches, username }: KnownUser): void {
    const meter = watches === undefined ? undefined : this.#meters.get(username);
    if (meter !== undefined && meter.watches > 0) meter.watches -= 1;
  }

  #take(
    limited: KnownUser | NamespaceLimit | undefined,
    rate: Rate,
    count: number,
    isAdmitted = false,
  ): Failure | undefined {
    const perSecond = limited?.[rate];
    if (limited === undefined || perSecond === undefined || count === 0) return undefined;
    const isUser = 'username' in limited;
    const meter = isUser
      ? meterIn(this.#meters, limited.username)
      : meterIn(this.#ofNamespaces, limited.namespace);
    const waitMs = meter.take(rate, perSecond, count, isAdmitted);
    if (waitMs === 0) return undefined;
    const who = isUser ? limited.username : `All clients of the namespace ${limited.namespace}`;
    const unit = rate === 'requests_per_second' ? 'requests' : 'bytes';
    return exceeded(who, `${perSecond} ${unit} a second`, waitMs);
  }
}

function valueBytesOf(request: WriteRequest): number {
  switch (request.kind) {
    case 'put':
      return request.value.length;
    case 'patch':
      return request.patch.length;
    // It pays for the first chunk, so that not any number of uploads can begin at once.
    case 'upload-begin':
      return Math.min(request.bytes || Infinity, CHUNK_BYTES_MAX);
    case 'upload-chunk':
      return request.n === 0 ? 0 : request.bytes.length;
    case 'transaction':
      return [...request.success, ...request.failure].reduce(
        (sum, each) => sum + (each.kind === 'put' ? each.value.length : 0),
        0,
      );
    case 'nested-transaction':
      return partsOf(request).leaves.reduce(
        (sum, each) => sum + (each.kind === 'put' ? each.value.length : 0),
        0,
      );
    default:
      return 0;
  }
}

function meterIn(meters: Map<string, Meter>, name: string): Meter {
  let meter = meters.get(name);
  if (meter === undefined) {
    meter = new Meter();
    meters.set(name, meter);
  }
  return meter;
}

class Meter {
  watches = 0;
  /** What was taken and not yet made up for. Why not as a time: the limit may be raised. */
  readonly #debts = {
    requests_per_second: { count: 0, atMs: 0 },
    bytes_per_second: { count: 0, atMs: 0 },
  };

  /** Returns how long it has to wait. 0: it was taken. */
  take(rate: Rate, perSecond: number, count: number, isAdmitted: boolean): number {
    const nowMs = performance.now();
    const debt = this.#debts[rate];
    const owed = Math.max(debt.count - ((nowMs - debt.atMs) * perSecond) / SECOND_MS, 0);
    // More than a second's worth is taken when nothing is owed.
    const excess = owed - Math.max(perSecond - count, 0);
    if (excess > 0 && !isAdmitted) return Math.ceil((excess / perSecond) * SECOND_MS);
    debt.count = owed + count;
    debt.atMs = nowMs;
    return 0;
  }
}

function exceeded(who: string, what: string, waitMs = SECOND_MS): Failure {
  const detail = `${who} may have ${what} at this gateway, and no more.`;
  return failure('RATE_LIMITED', detail, { retryAfterMs: waitMs });
}
