/**
 * Checks locks, the keys that they guard, and leased keys against all changes and against the
 * clients' results (S8 to S11).
 */
import type { Change, TombstoneRecord, ValueRecord } from '@kvstore/state-machine';
import { decodeUtf8 } from '@kvstore/std';
import { NAMESPACE } from '../world/clients/client-requests.ts';
import {
  type FencedWrite,
  GUARDED,
  type LeaseTold,
  LOCK,
  type LockHistory,
  type LockTold,
} from '../world/clients/locking-clients.ts';
import type { LeaseLife } from './lease-life.ts';
import type { Ledger } from './ledger.ts';

type Version = ValueRecord | TombstoneRecord;

export class LockInvariants {
  readonly #ledger: Ledger;
  readonly #leases: LeaseLife;
  /** All versions of each key, oldest first. */
  readonly #versions = new Map<string, Version[]>();

  constructor(ledger: Ledger, leases: LeaseLife, changes: readonly Change[]) {
    this.#ledger = ledger;
    this.#leases = leases;
    for (const { namespace, key, record } of changes) {
      if (namespace !== NAMESPACE) continue;
      const name = decodeUtf8(key);
      const versions = this.#versions.get(name) ?? [];
      versions.push(record);
      this.#versions.set(name, versions);
    }
  }

  check({ leases, locks, writes }: LockHistory): void {
    for (const [key, versions] of this.#versions) {
      for (const [place, version] of versions.entries()) {
        if (version.kind === 'value') this.#checkEnd(key, version, versions[place + 1]);
      }
      if (key.startsWith(LOCK)) this.#checkTakenOnce(key, versions);
      if (key.startsWith(GUARDED)) this.#checkGuarded(key, versions);
    }
    for (const told of leases) this.#checkLease(told);
    for (const told of locks) this.#checkHeld(told);
    for (const told of writes) this.#checkWritten(told);
    this.#checkOrder(locks);
  }

  /** `next` is the version of the key that followed this one. */
  #checkEnd(key: string, { lease, modRevision }: ValueRecord, next: Version | undefined): void {
    if (lease === undefined) return;
    const ended = this.#leases.ended.get(lease);
    const isExpired = next?.kind === 'tombstone' && next.cause === 'expire';
    const isEarly = isExpired && next.removedAt !== ended?.atMs;
    const isLate = ended !== undefined && (next?.modRevision ?? Infinity) > ended.revision;
    this.#ledger.expect('S10', !isEarly && !isLate, () => {
      const end = isExpired ? `ended at ${next.removedAt}` : `lived until ${next?.modRevision}`;
      return `${key} of ${modRevision} ${end}; its lease ${lease}: ${JSON.stringify(ended)}`;
    });
  }

  #checkTakenOnce(lock: string, versions: readonly Version[]): void {
    const taken = versions.flatMap((each) => (each.kind === 'value' ? decodeUtf8(each.value) : []));
    this.#ledger.expect('S11', new Set(taken).size === taken.length, () => {
      return `a request took ${lock} twice: ${taken.join(' ')}`;
    });
  }

  #checkGuarded(key: string, versions: readonly Version[]): void {
    const values = versions.flatMap((each) => (each.kind === 'value' ? each : []));
    const written = values.map(({ value }) => decodeUtf8(value));
    this.#ledger.expect('S11', new Set(written).size === written.length, () => {
      return `a write of ${key} was applied twice: ${written.join(' ')}`;
    });
    const lock = key.replace(GUARDED, LOCK);
    for (const [place, { modRevision }] of values.entries()) {
      const fence = fenceOf(written[place] as string);
      const held = this.#holderAt(lock, modRevision);
      this.#ledger.expect('S9', held?.createRevision === fence, () => {
        return `${key} was written with ${fence} at ${modRevision}, when ${lock} had ${held?.createRevision}`;
      });
    }
  }

  /** A lease must have lived until the expiry time that its client was given. */
  #checkLease({ lease, expiresAt }: LeaseTold): void {
    const ended = this.#leases.ended.get(lease);
    const isKept = ended === undefined || ended.cause === 'revoked' || ended.atMs >= expiresAt;
    this.#ledger.expect('S10', isKept, () => {
      return `lease ${lease} was to live until ${expiresAt}, and has ended at ${ended?.atMs}`;
    });
  }

  #checkHeld({ lock, lease, fence }: LockTold): void {
    const held = this.#holderAt(lock, fence);
    this.#ledger.expect('S8', held?.createRevision === fence && held.lease === lease, () => {
      return `lease ${lease} was told to hold ${lock} since ${fence}; then it was held by ${held?.lease} since ${held?.createRevision}`;
    });
  }

  /**
   * A client that takes a lock after another client's acquisition was acknowledged must get a
   * higher fencing revision.
   */
  #checkOrder(locks: readonly LockTold[]): void {
    for (const earlier of locks) {
      for (const later of locks) {
        if (earlier.lock !== later.lock || earlier.return >= later.call) continue;
        const isSame = earlier.lease === later.lease && earlier.fence === later.fence;
        this.#ledger.expect('S8', isSame || earlier.fence < later.fence, () => {
          return `${later.lock} was taken with ${earlier.fence}, and later with ${later.fence}`;
        });
      }
    }
  }

  #checkWritten({ lock, value, revision }: FencedWrite): void {
    const versions = this.#versions.get(lock.replace(LOCK, GUARDED)) ?? [];
    const written = versions.find(
      (each) => each.kind === 'value' && decodeUtf8(each.value) === value,
    );
    this.#ledger.expect('S9', (written?.modRevision ?? 0) === revision, () => {
      return `the write "${value}" was told to be at ${revision}, and is at ${written?.modRevision}`;
    });
  }

  #holderAt(lock: string, revision: number): ValueRecord | undefined {
    const versions = this.#versions.get(lock) ?? [];
    const version = versions.findLast(({ modRevision }) => modRevision <= revision);
    return version?.kind === 'value' ? version : undefined;
  }
}

function fenceOf(value: string): number {
  return Number(value.split(' ')[0]);
}
