/**
 * The rate limits of users and namespaces at this gateway. After an idle period, a burst of one
 * second's allowance is admitted. Requests and written bytes are limited per user and per
 * namespace, and open watches per user. A request is charged to its user's request rate by
 * `chargeRequest`, and to the other rates by `chargeRead` or `chargeWrite`.
 *
 * A request may make several cluster calls, such as for the chunks of an upload. Only the first
 * call can be refused. If a later call (`isFollowUp`) could be refused, a large request would use
 * up its allowance partway through on every retry, and never finish.
 *
 * A meter tracks the usage of one user or namespace. The meters of idle users are dropped, so only
 * active users take memory.
 */
import type { RequestStep } from '@kvstore/cluster-client';
import { failure, type Failure } from '@kvstore/contract';
import {
  CHUNK_BYTES_MAX,
  type DefinitionKinds,
  flattenBranch,
  type WriteRequest,
} from '@kvstore/state-machine';
import type { Access } from './access.ts';
import type { NamespaceLimit } from './access-document.ts';
import type { KnownUser } from './known-user.ts';
import { CellMeter, type Meter, type OpenMeter, type Rate } from './meter.ts';
import { needsOfWrite } from './need.ts';

const SECOND_MS = 1_000;
const SWEEP_SIZE_MIN = 1_000;

export class Limits {
  readonly #access: Access;
  readonly #definitionKinds: DefinitionKinds;
  readonly #openMeter: OpenMeter;
  readonly #userMeters = new Map<string, Meter>();
  readonly #namespaceMeters = new Map<string, Meter>();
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
    return this.#charge(user, 'requests_per_second', 1);
  }

  /** Charges a read to the namespace's request rate. */
  chargeRead(namespace: string, { isFollowUp = false }: RequestStep): Failure | undefined {
    const namespaceLimit = this.#access.rules.namespaceLimitOf(namespace);
    return isFollowUp ? undefined : this.#charge(namespaceLimit, 'requests_per_second', 1);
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
    const { isFollowUp = false } = request;
    const bytes = valueBytesOf(request);
    const requestCount = isFollowUp ? 0 : 1;
    return (
      this.#charge(user, 'bytes_per_second', bytes, isFollowUp) ??
      this.#charge(namespaceLimit, 'requests_per_second', requestCount) ??
      this.#charge(namespaceLimit, 'bytes_per_second', bytes, isFollowUp)
    );
  }

  /** Counts a new watch, or refuses it. Call `releaseWatch` when a counted watch ends. */
  acquireWatch(user: KnownUser): Failure | undefined {
    const { watches: max, username } = user;
    if (max === undefined || this.#userMeter(username).tryAddWatch(max)) return undefined;
    return rateLimitFailure(username, `${max} open watches`);
  }

  releaseWatch({ watches, username }: KnownUser): void {
    if (watches !== undefined) this.#userMeter(username).removeWatch();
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

  #charge(
    limitHolder: KnownUser | NamespaceLimit | undefined,
    rate: Rate,
    amount: number,
    cannotBeRefused = false,
  ): Failure | undefined {
    const perSecond = limitHolder?.[rate];
    if (limitHolder === undefined || perSecond === undefined || amount === 0) return undefined;
    const isUser = 'username' in limitHolder;
    const meter = isUser
      ? this.#userMeter(limitHolder.username)
      : this.#getOrOpenMeter('namespace', limitHolder.namespace);
    const waitMs = meter.charge(rate, perSecond, amount, cannotBeRefused);
    if (waitMs === 0) return undefined;
    const who = isUser
      ? limitHolder.username
      : `All clients of the namespace ${limitHolder.namespace}`;
    const unit = rate === 'requests_per_second' ? 'requests' : 'bytes';
    return rateLimitFailure(who, `${perSecond} ${unit} a second`, waitMs);
  }
}

function valueBytesOf(request: WriteRequest): number {
  switch (request.kind) {
    case 'put':
      return request.value.length;
    case 'patch':
      return request.patch.length;
    // The first chunk is charged in advance, when the upload begins, and not again when the chunk
    // arrives. So the byte rate also limits how many uploads can begin at once. An upload that
    // states no size (`bytes` is 0) pays for a full chunk.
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
      return flattenBranch(request).leaves.reduce(
        (sum, each) => sum + (each.kind === 'put' ? each.value.length : 0),
        0,
      );
    default:
      return 0;
  }
}

function rateLimitFailure(who: string, what: string, waitMs = SECOND_MS): Failure {
  const detail = `${who} may have at most ${what} at this gateway.`;
  return failure('RATE_LIMITED', detail, { retryAfterMs: waitMs });
}
