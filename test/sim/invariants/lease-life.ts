/**
 * Computes from the log when leases expire, by the documented rules (S10, and for leases S11): a
 * lease lives for its time to live from when it was granted or kept alive last, and for up to 5 s
 * from when a leader began. The state machine must agree.
 */
import {
  type Batch,
  type BatchOutcome,
  type Command,
  decodeResult,
  type LeaseQuery,
  type Outcome,
  type StateMachine,
} from '@kvstore/state-machine';
import type { LogTimeMs, Revision } from '@kvstore/std';
import { NAMESPACE } from '../world/clients/client-requests.ts';
import type { Ledger } from './ledger.ts';

const NEW_LEADER_MS_MAX = 5_000;
/** An expiry may be a few entries late, because one entry expires only a bounded number of leases. */
const LATE_ENTRIES_MAX = 3;

interface AppliedBatches {
  readonly opening: boolean;
  readonly batches: readonly Batch[];
  readonly outcomes: readonly BatchOutcome[];
}

interface LivingLease {
  readonly ttlMs: number;
  endsAt: number;
  lateEntries: number;
}

export interface EndedLease {
  readonly cause: 'time' | 'revoked';
  readonly atMs: LogTimeMs;
  /** The store's revision after the entry that ended the lease. */
  readonly revision: Revision;
}

export class LeaseLife {
  readonly #ledger: Ledger;
  readonly #living = new Map<number, LivingLease>();
  readonly #seenBatches = new Set<string>();
  /** Granted leases by request name. */
  readonly #granted = new Map<string, number>();
  #openedAt = 0;
  readonly ended = new Map<number, EndedLease>();

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  applied(machine: StateMachine, { opening, batches, outcomes }: AppliedBatches): void {
    const { logTime: now, revision } = machine;
    if (opening) this.#openedAt = now;
    const isDue = (lease: LivingLease): boolean => {
      const extendedTo = this.#openedAt + Math.min(lease.ttlMs, NEW_LEADER_MS_MAX);
      return Math.max(lease.endsAt, extendedTo) <= now;
    };
    const due = new Set([...this.#living].filter(([, lease]) => isDue(lease)).map(([id]) => id));
    const revoked = new Set<number>();
    for (const [place, outcome] of outcomes.entries()) {
      const batch = batches[place] as Batch;
      if (outcome.kind !== 'applied') continue;
      const isRepeated = this.#isRepeated(batch);
      for (const [at, each] of outcome.outcomes.entries()) {
        const command = batch.commands[at] as Command;
        this.#checkGrant(command, each);
        if (isRepeated) continue;
        if (command.kind === 'lease-revoke' && each.kind === 'lease-revoked') {
          revoked.add(Number(command.lease));
        }
        this.#extend(command, each, now);
      }
    }
    for (const [id, lease] of this.#living) {
      if (isLiving(machine, id)) {
        lease.lateEntries = isDue(lease) ? lease.lateEntries + 1 : 0;
        this.#ledger.expect('S10', lease.lateEntries <= LATE_ENTRIES_MAX, () => {
          return `lease ${id} lives at ${now}, and was to end at ${lease.endsAt}`;
        });
        continue;
      }
      const cause = revoked.has(id) ? 'revoked' : 'time';
      this.#ledger.expect('S10', cause === 'revoked' || due.has(id), () => {
        return `lease ${id} has ended at ${now}, and was to live until ${lease.endsAt}`;
      });
      this.#living.delete(id);
      this.ended.set(id, { cause, revision, atMs: now });
    }
  }

  #isRepeated({ session, batchNo }: Batch): boolean {
    const name = `${session} ${batchNo}`;
    if (this.#seenBatches.has(name)) return true;
    this.#seenBatches.add(name);
    return false;
  }

  #checkGrant(command: Command, outcome: Outcome): void {
    if (command.kind !== 'lease-grant' || outcome.kind !== 'leased') return;
    const { principal: name } = command;
    const before = this.#granted.get(name) ?? outcome.lease;
    this.#granted.set(name, outcome.lease);
    this.#ledger.expect('S11', before === outcome.lease, () => {
      return `the request ${name} was granted the leases ${before} and ${outcome.lease}`;
    });
  }

  #extend(command: Command, outcome: Outcome, now: LogTimeMs): void {
    if (outcome.kind !== 'leased') return;
    const { lease: id, ttlMs } = outcome;
    const endsAt = now + ttlMs;
    const living = this.#living.get(id);
    if (living !== undefined && command.kind === 'lease-keep-alive') living.endsAt = endsAt;
    // Only a new lease is added, because a grant with an idempotency key may be answered again.
    else if (!this.ended.has(id) && living === undefined) {
      this.#living.set(id, { ttlMs, endsAt, lateEntries: 0 });
    }
  }
}

function isLiving(machine: StateMachine, lease: number): boolean {
  const from = new Uint8Array(0);
  const query = { kind: 'lease', namespace: NAMESPACE, lease, from } as const;
  const bytes = machine.query(query, () => false);
  const result = decodeResult<LeaseQuery>('lease', bytes);
  return 'lease' in result && result.lease !== undefined;
}
