/**
 * Checks the clients' results against each other (I18), and against a replay of all committed
 * entries by a store that never crashed (I14 to I17, S3).
 */
import { decodeBatch, decodeEntryBody } from '@kvstore/contract';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { EMPTY_MANIFEST, lsmConfig, LsmEngine } from '@kvstore/lsm';
import type { Entry } from '@kvstore/raft';
import { type Change, decodeRecord, KEY_RULES, StateMachine } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8, type Revision, revision } from '@kvstore/std';
import {
  type AnyOperation,
  checkLinearizability,
  checkSerializability,
  describeCheck,
  describeSerialCheck,
  ManualTimers,
  MemoryManifest,
  MemorySegmentStore,
  type Operation,
} from '@kvstore/testing';
import { identityOfChange } from '../../../libs/model/state-machine/src/authors/change-value.ts';
import {
  changeKey,
  decodeChangeKey,
  CHANGES_END,
  decodeIdentity,
  newestVersionKey,
  newestVersionKeyOf,
  setRevision,
  versionPrefixLength,
} from '../../../libs/model/state-machine/src/keys/ordered-keys.ts';
import { NAMESPACE } from '../world/clients/client-requests.ts';
import type { PastRead } from '../world/clients/history-clients.ts';
import type { Watched } from '../world/clients/watching-clients.ts';
import type { StampedWrite, WeakRead } from '../world/clients/workload.ts';
import type { LeaseLife } from './lease-life.ts';
import type { Ledger } from './ledger.ts';
import { hashOf } from './state-hash.ts';

const CONFIGURATIONS_MAX = 200_000;
/**
 * Log time corrects an error of up to a minute only gradually. Clocks also jump by up to a minute,
 * possibly twice between two checks.
 */
const STAMP_OFF_MS_MAX = 180_000;

export class HistoryInvariants {
  readonly #ledger: Ledger;
  readonly #leases: LeaseLife;
  readonly #machine: StateMachine;
  readonly #store: LsmEngine;
  /** Revisions at which a value was put. */
  readonly #effects = new Map<string, Set<number>>();
  #gaveUp = false;

  /** `leases` is notified of every entry. */
  static async replay(
    ledger: Ledger,
    committed: readonly Entry[],
    leases: LeaseLife,
  ): Promise<HistoryInvariants> {
    const store = await LsmEngine.open({
      keys: KEY_RULES,
      segments: new MemorySegmentStore(),
      manifest: new MemoryManifest(),
      recovered: EMPTY_MANIFEST,
      timers: new ManualTimers(),
      label: 'ghost',
      config: lsmConfig({ memtableAgeMs: 1_000_000 }),
      onFatal: (error) => {
        throw error;
      },
    });
    const replayed = new HistoryInvariants(ledger, store, leases);
    for (const entry of committed) replayed.#apply(entry);
    return replayed;
  }

  private constructor(ledger: Ledger, store: LsmEngine, leases: LeaseLife) {
    this.#ledger = ledger;
    this.#leases = leases;
    this.#store = store;
    this.#machine = new StateMachine(store, APPLY_FEATURES);
  }

  get hash(): string {
    return hashOf(this.#store);
  }

  /** Whether the search for an order took too long, so that I18 or S7 was not checked. */
  get gaveUp(): boolean {
    return this.#gaveUp;
  }

  #apply({ index, term, chain, kind, body }: Entry): void {
    const { stamp, batches: encoded } = decodeEntryBody(body);
    const batches = encoded.map(decodeBatch);
    const before = this.#machine.revision;
    const opening = kind === 0;
    const result = this.#machine.apply({ index, term, stamp, batches, opening });
    this.#leases.applied(this.#machine, { opening, batches, outcomes: result.outcomes });
    this.#store.endEntry({ index, term, chain }, body.length);
    for (const [place, outcome] of result.outcomes.entries()) {
      if (outcome.kind !== 'applied') continue;
      for (const [at, each] of outcome.outcomes.entries()) {
        const command = batches[place]?.commands[at];
        if (command?.kind !== 'put' || each.kind !== 'put' || each.revision <= before) continue;
        const value = decodeUtf8(command.value);
        this.#effects.set(value, (this.#effects.get(value) ?? new Set()).add(each.revision));
      }
    }
  }

  check(history: readonly Operation[], weakReads: readonly WeakRead[]): void {
    for (const [value, revisions] of this.#effects) {
      this.#ledger.expect('I17', revisions.size === 1, () => {
        return `"${value.slice(0, 20)}" was put at the revisions ${[...revisions].join(', ')}`;
      });
    }
    for (const operation of history) this.#checkAnswer(operation);
    for (const read of weakReads) this.#checkWeakRead(read);
    this.#checkOrder(history);
  }

  /**
   * Checks the timestamps of writes: a key with a one-hour TTL must live for an hour, whatever the
   * clocks did before.
   */
  checkStamps(writes: readonly StampedWrite[]): void {
    for (const { stampMs, earliestMs, latestMs } of writes) {
      const isOfNow =
        stampMs >= earliestMs - STAMP_OFF_MS_MAX && stampMs <= latestMs + STAMP_OFF_MS_MAX;
      this.#ledger.expect('D2', isOfNow, () => {
        return `a write was stamped ${stampMs} when clocks said ${earliestMs} to ${latestMs}`;
      });
    }
  }

  checkWatched(watchers: readonly Watched[]): void {
    if (watchers.length === 0) return;
    const all = this.changes();
    for (const { prefix, began, until, told } of watchers) {
      const expected = new Map<number, number>();
      for (const { namespace, key, record } of all) {
        const at = record.modRevision;
        const isItsOwn = namespace === NAMESPACE && decodeUtf8(key).startsWith(prefix);
        if (isItsOwn && at > began && at <= until) expected.set(at, (expected.get(at) ?? 0) + 1);
      }
      const wanted = [...expected].map(([at, keys]) => `${at}×${keys}`).join(' ');
      const found = told.map(({ revision, keys }) => `${revision}×${keys}`).join(' ');
      this.#ledger.expect('I33', found === wanted, () => {
        return `"${prefix}" from ${began} to ${until}: told ${found}; there was ${wanted}`;
      });
    }
  }

  /** Every change ever made, in order. */
  changes(): readonly Change[] {
    const all: Change[] = [];
    const from = changeKey(revision(0), 0);
    for (const { key, value } of this.#store.scan({ from, to: CHANGES_END })) {
      const identity = identityOfChange(value);
      const record = this.#recordAt(newestVersionKeyOf(identity), decodeChangeKey(key).revision);
      if (record === undefined) throw new Error('a change without its version');
      all.push({ ...decodeIdentity(identity), record: decodeRecord(record) });
    }
    return all;
  }

  checkPastReads(reads: readonly PastRead[]): void {
    for (const { key, at, value, oldest } of reads) {
      const found = this.#valueAt(key, at)?.value;
      const told = value && decodeUtf8(value);
      const isRight = oldest === undefined ? told === found : oldest > at;
      this.#ledger.expect('S14', isRight, () => {
        const answer = oldest === undefined ? `"${told}"` : `that ${oldest} is the oldest`;
        return `a read of ${key} as it was at ${at} gave ${answer}, committed is "${found}"`;
      });
    }
  }

  #checkAnswer(operation: Operation): void {
    const { kind, key, result } = operation;
    if (kind === 'put' && result.kind === 'not-applied') {
      this.#ledger.expect('I16', !this.#effects.has(operation.value), () => {
        return `"${operation.value.slice(0, 20)}" was called ${result.code} and was put`;
      });
    } else if (kind === 'put' && result.kind === 'written') {
      const found = this.#valueAt(key, result.revision);
      const isThere = found?.value === operation.value && found.version === result.version;
      this.#ledger.expect('I15', isThere, () => {
        return `"${operation.value.slice(0, 20)}" was acknowledged at ${result.revision}, there is "${found?.value.slice(0, 20)}"`;
      });
    } else if (kind === 'delete' && result.kind === 'deleted') {
      this.#ledger.expect('I15', this.#valueAt(key, result.revision) === undefined, () => {
        return `the delete of ${key} was acknowledged at ${result.revision}, and the key is there`;
      });
    }
  }

  #checkWeakRead({ key, minRevision, result }: WeakRead): void {
    if (result.kind === 'not-applied') return;
    const at = result.kind === 'found' || result.kind === 'not-found' ? result.revision : 0;
    const found = this.#valueAt(key, at);
    const expected = result.kind === 'found' ? result.value : undefined;
    this.#ledger.expect('S3', at >= minRevision && found?.value === expected, () => {
      return `a weak read of ${key} at ${at} gave "${expected}", committed is "${found?.value}"`;
    });
  }

  #valueAt(
    key: string,
    at: number,
  ): { readonly value: string; readonly version: number } | undefined {
    const found = this.#recordAt(newestVersionKey(NAMESPACE, encodeUtf8(key)), revision(at));
    const record = found && decodeRecord(found);
    if (record?.kind !== 'value') return undefined;
    return { value: decodeUtf8(record.value), version: record.version };
  }

  /** Works below the watermark too, because this store has dropped nothing. */
  #recordAt(versionKey: Uint8Array, at: Revision): Uint8Array | undefined {
    setRevision(versionKey, at);
    return this.#store.newest(versionKey, versionPrefixLength(versionKey));
  }

  /** Checks that the history of multi-key operations is serializable. */
  checkSerial(history: readonly AnyOperation[]): void {
    if (history.length === 0) return;
    const check = checkSerializability(history, { configurationsMax: CONFIGURATIONS_MAX });
    this.#gaveUp ||= check.kind === 'gave-up';
    if (check.kind === 'gave-up') return;
    this.#ledger.expect('S7', check.kind === 'ok', () => describeSerialCheck(check));
  }

  #checkOrder(history: readonly Operation[]): void {
    const check = checkLinearizability(history, { configurationsMax: CONFIGURATIONS_MAX });
    this.#gaveUp = check.kind === 'gave-up';
    if (this.#gaveUp) return;
    this.#ledger.expect('I18', check.kind === 'ok', () => describeCheck(check));
  }
}
