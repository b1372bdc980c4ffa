/**
 * Simulated clients that hold locks: each has a lease that it keeps alive, puts keys under it,
 * takes a lock and writes with the lock's fencing revision. At times a client pauses until its
 * lease has expired, and continues without noticing.
 *
 * A request without an answer is repeated at another gateway, and may be carried out late. So a
 * client that has repeated a request about a lock gives the lock up by ending the lease, as
 * `docs/reference/leases-and-locks.md` says.
 */
import type { Failure } from '@kvstore/contract';
import { encodeUtf8 } from '@kvstore/std';
import { KvApi } from '../../../../libs/gateway/service/src/kv/kv-api.ts';
import {
  type LockStep,
  releaseLock,
  takeLock,
} from '../../../../libs/gateway/service/src/kv/lock-steps.ts';
import type { ClientAccess } from './client-access.ts';
import { NAMESPACE } from './client-requests.ts';
import { Dice } from '../dice.ts';

/** The key prefix of locks. The key that a lock guards has the prefix `GUARDED` instead. */
export const LOCK = 'x';
export const GUARDED = 'y';
const LOCKS = 2;
/** The prefix of keys that expire with their client's lease. */
const LEASED = 'z';
const RETRY_PAUSE_MS = 30;
const ATTEMPTS_MAX = 8;
const BROKEN_SHARE = 0.2;
const WITHOUT_KEY = { namespace: NAMESPACE, idempotencyKey: undefined } as const;

export interface LeaseTold {
  readonly lease: number;
  readonly expiresAt: number;
}

export interface LockTold {
  readonly lock: string;
  readonly lease: number;
  readonly fence: number;
  readonly call: number;
  readonly return: number;
}

export interface FencedWrite {
  readonly lock: string;
  readonly value: string;
  /** 0 if the fencing revision was stale, and nothing was written. */
  readonly revision: number;
}

/** The results that all locking clients have received. */
export class LockHistory {
  readonly leases: LeaseTold[] = [];
  readonly locks: LockTold[] = [];
  readonly writes: FencedWrite[] = [];
}

interface HeldLease {
  readonly id: number;
  readonly ttlMs: number;
  isOver: boolean;
  /** Whether an unanswered lock request under this lease may still be applied later. */
  hasLateRequest: boolean;
}

export class LockingClient {
  readonly #access: ClientAccess;
  readonly #history: LockHistory;
  readonly #dice: Dice;
  readonly #timeoutMs: number;
  readonly #client: number;
  /** The gateway that this client currently uses. */
  #at: number;
  #names = 0;
  #standsUntilMs = 0;
  #stopping = false;

  constructor(
    access: ClientAccess,
    history: LockHistory,
    { seed, client, timeoutMs }: { seed: number; client: number; timeoutMs: number },
  ) {
    this.#access = access;
    this.#history = history;
    this.#dice = new Dice(seed, `locking-${client}`);
    this.#timeoutMs = timeoutMs;
    this.#client = client;
    this.#at = client;
  }

  /** The client starts nothing new, and lets its lease expire. */
  stop(): void {
    this.#stopping = true;
  }

  async run(): Promise<void> {
    while (!this.#stopping) {
      const lease = await this.#grant();
      if (lease === undefined) continue;
      const renewal = this.#keepAlive(lease);
      for (let rounds = this.#dice.between(1, 4); rounds > 0 && this.#isHeld(lease); rounds--) {
        await this.#putLeased(lease);
        await this.#work(lease);
        if (lease.hasLateRequest) break;
      }
      const mustEnd = lease.hasLateRequest || this.#dice.chance(0.5);
      if (this.#isHeld(lease) && mustEnd) await this.#revoke(lease);
      lease.isOver = true;
      await renewal;
    }
  }

  #isHeld(lease: HeldLease): boolean {
    return !lease.isOver && !this.#stopping;
  }

  async #grant(): Promise<HeldLease | undefined> {
    const name = this.#name();
    const isOnce = this.#dice.chance(0.5);
    const ttlMs = this.#dice.pick([1_000, 1_500, 2_500]);
    const request = {
      kind: 'lease-grant' as const,
      namespace: NAMESPACE,
      principal: name,
      idempotencyKey: isOnce ? name : undefined,
      ttlMs,
    };
    const granted = await this.#ask((kv) => kv.write(request, this.#timeoutMs), isOnce);
    if (granted?.kind !== 'leased') return undefined;
    this.#history.leases.push(granted);
    return { id: granted.lease, ttlMs, isOver: false, hasLateRequest: false };
  }

  /** Runs concurrently with the client's other work. */
  async #keepAlive(lease: HeldLease): Promise<void> {
    const request = {
      ...WITHOUT_KEY,
      kind: 'lease-keep-alive' as const,
      principal: 'sim',
      lease: lease.id,
    };
    for (;;) {
      await this.#access.pause(lease.ttlMs / 4);
      await this.#awake();
      if (!this.#isHeld(lease)) return;
      const kept = await this.#ask((kv) => kv.write(request, this.#timeoutMs), false);
      if (kept?.kind === 'leased') this.#history.leases.push(kept);
      else if (kept?.code === 'LEASE_NOT_FOUND') lease.isOver = true;
    }
  }

  async #revoke(lease: HeldLease): Promise<void> {
    const request = {
      ...WITHOUT_KEY,
      kind: 'lease-revoke' as const,
      principal: 'sim',
      lease: lease.id,
    };
    lease.isOver = true;
    await this.#ask((kv) => kv.write(request, this.#timeoutMs), true);
  }

  /** Some keys are rewritten without the lease, and so survive its expiry. */
  async #putLeased({ id }: HeldLease): Promise<void> {
    const request = {
      ...WITHOUT_KEY,
      kind: 'put' as const,
      principal: 'sim',
      conditions: [],
      key: encodeUtf8(`${LEASED}${this.#client}${this.#dice.below(3)}`),
      value: encodeUtf8(this.#name()),
      contentType: 'text/plain',
      tags: [],
      ttlMs: undefined,
      ...(this.#dice.chance(0.8) && { lease: id }),
    };
    await this.#ask((kv) => kv.write(request, this.#timeoutMs), false);
  }

  /** Takes a lock, writes what it guards, and gives it up. */
  async #work(lease: HeldLease): Promise<void> {
    const lock = `${LOCK}${this.#dice.below(LOCKS)}`;
    const fence = await this.#take(lock, lease);
    if (fence === undefined) return;
    for (let writes = this.#dice.between(0, 3); writes > 0; writes--) {
      await this.#access.pause(this.#dice.below(100));
      if (this.#dice.chance(0.15)) this.#standStill(lease);
      await this.#writeGuarded(lock, fence);
      if (!this.#isHeld(lease)) return;
    }
    if (lease.hasLateRequest) return;
    const free = { namespace: NAMESPACE, key: encodeUtf8(lock) };
    await this.#ask((kv) => releaseLock(this.#asking(kv, 'sim'), free, lease.id), true, lease);
  }

  async #take(lock: string, lease: HeldLease): Promise<number | undefined> {
    const name = this.#name();
    const taken = { namespace: NAMESPACE, key: encodeUtf8(lock) };
    const content = { lease: lease.id, value: encodeUtf8(name) };
    while (this.#isHeld(lease)) {
      const call = this.#access.nowMs;
      const step = await this.#ask(
        (kv) => takeLock(this.#asking(kv, name), taken, content),
        true,
        lease,
      );
      if (step === undefined || 'code' in step) return undefined;
      const fence = fenceOf(step, lease);
      if (fence !== undefined) {
        const told = { lock, fence, call, lease: lease.id, return: this.#access.nowMs };
        this.#history.locks.push(told);
        return fence;
      }
      await this.#access.pause(this.#dice.between(10, 100));
    }
    return undefined;
  }

  async #writeGuarded(lock: string, fence: number): Promise<void> {
    const name = this.#name();
    const value = `${fence} ${name}`;
    const put = {
      kind: 'put' as const,
      key: encodeUtf8(lock.replace(LOCK, GUARDED)),
      value: encodeUtf8(value),
      contentType: 'text/plain',
      tags: [],
      ttlMs: undefined,
    };
    const compare = {
      key: encodeUtf8(lock),
      target: 'create-revision' as const,
      relation: 'equal' as const,
      operand: fence,
    };
    const request = {
      kind: 'transaction' as const,
      namespace: NAMESPACE,
      principal: 'sim',
      idempotencyKey: name,
      compares: [compare],
      success: [put],
      failure: [],
    };
    const done = await this.#ask((kv) => kv.write(request, this.#timeoutMs), true);
    if (done?.kind !== 'transaction') return;
    this.#history.writes.push({ lock, value, revision: done.succeeded ? done.revision : 0 });
  }

  /** Returns undefined if the outcome is unknown. `lease` is the lease whose lock the request concerns. */
  async #ask<Result extends { readonly kind: string } | LockStep>(
    request: (kv: KvApi) => Promise<Result | Failure>,
    repeats: boolean,
    lease?: HeldLease,
  ): Promise<Result | Failure | undefined> {
    for (let attempt = 1; ; attempt++) {
      await this.#awake();
      const gateway = await this.#access.gateway(this.#at);
      const answered = await Promise.race([
        this.#access.ask(gateway, (client) => request(new KvApi(client))),
        this.#patience(),
      ]);
      if (answered !== undefined && !isNoAnswer(answered)) return answered;
      if (lease !== undefined) lease.hasLateRequest = true;
      this.#at += 1;
      if (!repeats || attempt === ATTEMPTS_MAX) return undefined;
      await this.#access.pause(RETRY_PAUSE_MS);
    }
  }

  #asking(kv: KvApi, principal: string) {
    return { kv, principal, time: { ms: this.#timeoutMs } };
  }

  /** Some connections break long before the gateway gives up. */
  async #patience(): Promise<undefined> {
    const isBroken = this.#dice.chance(BROKEN_SHARE);
    await this.#access.pause(isBroken ? this.#dice.between(5, 200) : 2 * this.#timeoutMs);
  }

  #standStill({ ttlMs }: HeldLease): void {
    this.#standsUntilMs = this.#access.nowMs + ttlMs * (0.5 + this.#dice.fraction() * 1.5);
  }

  async #awake(): Promise<void> {
    const restMs = this.#standsUntilMs - this.#access.nowMs;
    if (restMs > 0) await this.#access.pause(restMs);
  }

  #name(): string {
    return `h${this.#client}-${++this.#names}`;
  }
}

/** The fencing revision as `LockAcquire` returns it, or undefined if another lease holds the lock. */
function fenceOf(
  { hasChangedLock, revision, holder }: LockStep,
  { id }: HeldLease,
): number | undefined {
  if (hasChangedLock) return revision;
  return holder?.lease === id ? holder.createRevision : undefined;
}

const DECIDED = new Set(['LEASE_NOT_FOUND', 'CONDITION_FAILED']);

function isNoAnswer(answered: object): boolean {
  return 'code' in answered && !DECIDED.has(answered.code as string);
}
