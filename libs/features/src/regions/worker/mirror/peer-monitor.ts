/**
 * Only one of two paired regions should accept writes, but a store can be a primary by mistake:
 *   - The other region (the "peer") was promoted in its place, for example during an outage.
 *   - The store is new, and was set up in place of a lost region. Every store begins as a primary.
 *
 * So this monitor checks the peer's role, and demotes this store in both cases. It also raises an
 * alarm while neither region follows the other, unless they are active-active. A store that is
 * already demoted keeps checking: it "yields" to a promoted peer by recording that promotion.
 *
 * One check (`#checkPeer`) has two triggers: the periodic `poll`, and the first request after a start.
 *
 * `turn` is a counter that increases with every role change of a store. A "new store" has no keys,
 * and its `turn` is 0.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { ReplyOf } from '@kvstore/api';
import { type Failure, failure, isFailure, orThrow } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { requireStoreId } from '@kvstore/service';
import type { MirrorState } from '@kvstore/state-machine';
import { manualPage } from '@kvstore/std';
import { generationOf } from '../../apply/generations.ts';
import { mirrorDocument } from './document.ts';
import { readKnownPeer, rememberPeer } from './known-peer.ts';
import type { MirrorLink } from './link.ts';
import { isNewStore, findRecreatedRegion } from './replacement.ts';
import { demote, peerStatus } from './roles.ts';
import type { Status } from './status.ts';
import { ask, catchFailure, type MirrorClient, TIMEOUT_MS } from './store.ts';
import { mustYield } from './succession.ts';
import { lastRevisionCopiedBy } from './uncopied.ts';

interface Parts {
  readonly client: MirrorClient;
  readonly link: MirrorLink;
  readonly log: EventLog;
  /** Whether failover is automatic. A third store, the witness, then decides it. */
  readonly hasWitness?: boolean;
}

/**
 * The region whose store was recreated after the two regions were paired, or undefined if neither
 * was. The pairing is read from both regions' sinks, because a primary keeps a sink for its
 * standby. `unknown` means that the sinks could not be read.
 */
type RecreatedRegion = 'own' | 'peer' | 'unknown' | undefined;

const TWO_PRIMARIES = 'The other region is a primary too, and the two diverge: demote one of them.';
const ONE_PRIMARY_FENCED =
  'The other region is a primary too, but the witness lets at most one of them serve: see `kvstore failover status`. A former primary demotes itself once it can write. If it has lost its data, start it empty and run `kvstore mirror follow` there.';
const RECREATED_ALARMS = {
  own: 'The other region was paired with a different store. Run `kvstore mirror follow` here, after `kvstore mirror promote --force` there if that is not a primary. To use this store by itself, promote it with --force.',
  peer: 'The other region is not the store that this one was paired with, and has no copy of the keys. Run `kvstore mirror follow` there.',
} as const;
const ROLES_UNKNOWN = failure(
  'UNAVAILABLE',
  'Nothing was changed: this gateway does not know the roles of the regions yet.',
);
const REPLACED = failure(
  'NOT_PRIMARY',
  'Nothing was changed: the other region has replaced this one as the primary.',
);
const ASK_PEER_MS = 2_000;
/**
 * How long a check of the peer stays valid. Longer than the time from one status request to the end
 * of the next.
 */
const CONFIRMATION_VALID_MS = 3 * ASK_PEER_MS;

export class PeerMonitor {
  readonly #parts: Parts;
  readonly #signal: AbortSignal;
  readonly #isActiveActive: () => boolean;
  #lastAskedMs = -Infinity;
  #runningCheck: Promise<Failure | void> | undefined;
  /** Consecutive requests without an answer. Each goes to the next address. */
  #unansweredCount = 0;
  /**
   * The last check of the peer that gave this store no reason to step down: the store's turn at
   * that check, and when the check began.
   */
  #lastConfirmation: { readonly turn: number; readonly askedMs: number } | undefined;
  /** An alarm is valid only until this store's turn changes. */
  #alarm: { readonly turn: number; readonly text: string } | undefined;
  /** Set when this primary has to yield. It stays valid if the demotion cannot be stored. */
  #replacement: { readonly turn: number; readonly copiedRevision: number } | undefined;
  #startCheck: Promise<Failure | undefined> | undefined;

  constructor(parts: Parts, signal: AbortSignal, isActiveActive: () => boolean) {
    this.#isActiveActive = isActiveActive;
    this.#parts = parts;
    this.#signal = signal;
  }

  /** Says why neither region follows the other, as of the peer's last answer. */
  currentAlarm({ turn }: MirrorState): string | undefined {
    return this.#alarm?.turn === turn ? this.#alarm.text : undefined;
  }

  /**
   * If this primary was replaced, but has not stored its demotion: its last revision that the other
   * region has, or 0 if that is unknown. Otherwise undefined.
   */
  copiedBySuccessor({ turn }: MirrorState): number | undefined {
    return this.#replacement?.turn === turn ? this.#replacement.copiedRevision : undefined;
  }

  /**
   * Delays a request to a primary until the store has asked its peer, and has demoted itself if it
   * has to. An unreachable peer counts as asked, after `ASK_PEER_MS` for each address. Resolves
   * with a failure if the check could not be completed in time, and otherwise with undefined.
   */
  checkAfterStart(timeoutMs: number): Promise<Failure | undefined> {
    this.#startCheck ??= catchFailure(() => this.#confirmRole()).finally(
      () => (this.#startCheck = undefined),
    );
    return Promise.race([this.#startCheck, delay(timeoutMs, ROLES_UNKNOWN, { ref: false })]);
  }

  /**
   * Whether this store has asked the peer recently, since its last role change, without learning
   * that it must step down. An unreachable peer counts as asked.
   */
  isRoleConfirmed({ turn }: MirrorState): boolean {
    const last = this.#lastConfirmation;
    return last?.turn === turn && performance.now() - last.askedMs < CONFIRMATION_VALID_MS;
  }

  /** Asks the peer if a check is due. Called for a primary or a demoted store. */
  async poll(state: MirrorState): Promise<void> {
    const isUrgent = state.role === 'primary' && !this.isRoleConfirmed(state);
    if (isUrgent || performance.now() - this.#lastAskedMs >= ASK_PEER_MS)
      await this.#startOrJoinCheck(state);
  }

  async #confirmRole(): Promise<Failure | undefined> {
    const { client, link } = this.#parts;
    // An edge only mirrors a key range of its source, and is not one of two paired regions.
    if (link.edge !== undefined) return undefined;
    // Each pass asks one address of the peer. One extra pass sees the result of the last check.
    for (let asked = 0; asked <= link.peer.addressCount; asked++) {
      const state = await ask(client, { kind: 'mirror' });
      if (state.role !== 'primary' || this.isRoleConfirmed(state)) return undefined;
      // A check may fail while it writes the demotion. The caller would mistake that failure for
      // the outcome of its own write, so it gets `ROLES_UNKNOWN` instead.
      const checkFailure = await this.#startOrJoinCheck(state);
      if (this.copiedBySuccessor(state) !== undefined && checkFailure !== undefined)
        return REPLACED;
      if (checkFailure !== undefined) return ROLES_UNKNOWN;
    }
    return ROLES_UNKNOWN;
  }

  #startOrJoinCheck(state: MirrorState): Promise<Failure | void> {
    this.#runningCheck ??= catchFailure(() => this.#checkPeer(state)).finally(
      () => (this.#runningCheck = undefined),
    );
    return this.#runningCheck;
  }

  /**
   * Asks the peer for its status, and acts on the first case that applies:
   *   1. The peer does not answer: this store is confirmed once all addresses have failed.
   *   2. This store is new, and the peer was paired with another store: this store is demoted,
   *      unless it has a witness.
   *   3. The peer has succeeded this store as the primary: this store yields.
   *   4. Otherwise, the alarm is updated, and this store is confirmed (see `isRoleConfirmed`).
   */
  async #checkPeer(state: MirrorState): Promise<void> {
    const { client, link } = this.#parts;
    const askedMs = performance.now();
    this.#lastAskedMs = askedMs;
    const peerReply = await peerStatus(link.peer, ASK_PEER_MS, this.#signal);
    if (isFailure(peerReply)) {
      this.#unansweredCount += 1;
      const isUnreachable = this.#unansweredCount >= link.peer.addressCount;
      if (isUnreachable) this.#lastConfirmation = { turn: state.turn, askedMs };
      return;
    }
    this.#unansweredCount = 0;

    const recreated = await this.#recreatedRegion(peerReply, state);
    if (recreated === 'own') {
      const wasDemoted = await this.#demoteIfNew(state);
      if (wasDemoted) return;
    }

    const isPeerRivalPrimary = isRivalPrimary(peerReply, state, requireStoreId(client));
    if (isPeerRivalPrimary && mayYield(state, recreated)) {
      const isSucceeded = await this.#isSucceededBy(peerReply, state);
      if (isSucceeded) return this.#yieldTo(peerReply, state);
    }

    this.#replacement = undefined;
    // If the sinks could not be read, only the alarm about two primaries can be decided.
    const canDecideAlarm = recreated !== 'unknown' || isPeerRivalPrimary;
    if (canDecideAlarm) this.#setAlarm(await this.#alarmFor(peerReply, state, recreated), state);
    this.#lastConfirmation = { turn: state.turn, askedMs };
  }

  async #recreatedRegion(peerReply: Status, state: MirrorState): Promise<RecreatedRegion> {
    const { client, link } = this.#parts;
    if (this.#isActiveActive()) return undefined;
    const readPeerSinks = () =>
      link.peer.call<ReplyOf<'SinkList'>>('GET', '/admin/sinks', {}, ASK_PEER_MS, this.#signal);
    const found = await catchFailure(() =>
      findRecreatedRegion(client, state, peerReply, readPeerSinks),
    );
    // An object is a `Failure`.
    return typeof found === 'object' ? 'unknown' : found;
  }

  /**
   * Demotes this store if it is new, and returns whether it did. A store with keys is not demoted,
   * because users rely on it. A store with a witness needs no demotion, because it serves only when
   * the failover protocol allows it.
   */
  async #demoteIfNew(state: MirrorState): Promise<boolean> {
    const { client, hasWitness = false } = this.#parts;
    if (hasWitness || state.turn > 0) return false;
    // Check again: the role may have changed while the peer was asked.
    if (!(await isNewStore(client, await ask(client, { kind: 'mirror' })))) return false;
    const demotedState = orThrow(await demote(client, TIMEOUT_MS));
    this.#setAlarm(RECREATED_ALARMS.own, demotedState);
    return true;
  }

  async #alarmFor(
    peerReply: Status,
    state: MirrorState,
    recreated: RecreatedRegion,
  ): Promise<string | undefined> {
    if (this.#isActiveActive()) return undefined;
    const isEitherRecreated = recreated === 'own' || recreated === 'peer';
    if (state.role === 'primary' && peerReply.role === 'primary') {
      const isPeerRivalPrimary = isRivalPrimary(
        peerReply,
        state,
        requireStoreId(this.#parts.client),
      );
      return isPeerRivalPrimary || isEitherRecreated ? this.#twoPrimariesAlarm() : undefined;
    }
    // This store was set up in place of a lost primary. No alarm is needed here, because the peer,
    // which was that primary's standby, raises one.
    if (recreated === 'own' && state.role === 'primary') return undefined;
    return isEitherRecreated ? RECREATED_ALARMS[recreated] : undefined;
  }

  /** Two primaries diverge only if one of them has no witness. */
  async #twoPrimariesAlarm(): Promise<string> {
    if (this.#parts.hasWitness !== true) return TWO_PRIMARIES;
    const status = await this.#peerFailoverStatus();
    const peerLacksWitness = !isFailure(status) && !status.enabled;
    return peerLacksWitness ? TWO_PRIMARIES : ONE_PRIMARY_FENCED;
  }

  #peerFailoverStatus(): Promise<ReplyOf<'FailoverStatus'> | Failure> {
    return this.#parts.link.peer.call<ReplyOf<'FailoverStatus'>>(
      'GET',
      '/admin/failover',
      {},
      ASK_PEER_MS,
      this.#signal,
    );
  }

  #setAlarm(text: string | undefined, state: MirrorState): void {
    if (text !== undefined && text !== this.currentAlarm(state))
      this.#parts.log.event('error', text);
    this.#alarm = text === undefined ? undefined : { turn: state.turn, text };
  }

  /** Whether the other region has succeeded this store as the primary. */
  async #isSucceededBy(peerReply: Status, state: MirrorState): Promise<boolean> {
    const { client, hasWitness = false } = this.#parts;
    if (state.role === 'demoted') return true;
    const ownStatus = {
      ...mirrorDocument(state, requireStoreId(client), client.logTimeMs),
      known_peer: await readKnownPeer(client, state),
    };
    if (!mustYield(ownStatus, peerReply)) return false;
    if (!hasWitness) return true;
    // If the failover protocol has paired the two primaries, the one with the higher generation
    // wins. The winner must not step down here, or neither region would serve. So step down only if
    // the peer is not paired, or has the higher generation.
    //
    // A generation is a block of revision numbers. A standby's generation is higher than its
    // source's.
    const { pair, generation } = orThrow(await this.#peerFailoverStatus());
    // Only the current revision is needed from this query. It gives this store's generation.
    const { revision } = await ask(client, { kind: 'retention' });
    return !pair || (generation ?? 0) > generationOf(revision);
  }

  /**
   * Demotes this store in favour of the peer, and records that this store knows of the peer's
   * promotion.
   */
  async #yieldTo(peerReply: Status, state: MirrorState): Promise<void> {
    const { client, log } = this.#parts;
    const { cluster = '', lineage = 0, turn = 0 } = peerReply;
    const isPrimary = state.role === 'primary';
    this.#lastConfirmation = undefined;
    // Find the last revision of this store that the peer has. If this store was once the peer's
    // standby, the peer has at least everything up to this store's promotion.
    const wasStandbyOfPeer = state.source === cluster && state.sourceLineage === lineage;
    const inheritedRevision = wasStandbyOfPeer ? state.changedRevision : 0;
    const copiedRevision = (await lastRevisionCopiedBy(client, peerReply)) ?? inheritedRevision;
    // Check again: the role may have changed while the peer was asked.
    if ((await ask(client, { kind: 'mirror' })).turn !== state.turn) return;
    if (isPrimary) this.#replacement = { turn: state.turn, copiedRevision };
    // A demotion stores `copiedRevision` as the `cursor`. An earlier demotion may have left that
    // unknown (0), and is then repeated.
    const fillsInCursor = state.cursor === 0 && copiedRevision > 0;
    if (isPrimary || fillsInCursor) orThrow(await demote(client, TIMEOUT_MS, copiedRevision));
    if (isPrimary) {
      const remedy = `run kvstore mirror status, and see ${manualPage('operate/regions')}`;
      log.event('error', 'this store is demoted, because the other region was promoted', {
        remedy,
      });
    }
    // This record comes from a status and not from copying, so it has no fingerprint.
    await rememberPeer(client, state, { cluster, lineage, turn, fingerprint: '' });
  }
}

/**
 * A primary may always yield. For a demoted store, yielding mainly records the peer's promotion. If
 * this store is later promoted by force, that record makes the peer step down. That must not happen
 * to an unrelated store, so a demoted store yields only if it knows that no region was recreated.
 */
function mayYield({ role }: MirrorState, recreated: RecreatedRegion): boolean {
  return role === 'primary' || recreated === undefined;
}

/**
 * Whether the peer is a different store that claims the primary role. This store's own role is not
 * checked.
 */
function isRivalPrimary(peerReply: Status, { turn }: MirrorState, cluster: string): boolean {
  // Every store begins as a primary, so two stores whose roles have never changed are no conflict.
  const areRolesUnchanged = turn === 0 && (peerReply.turn ?? 0) === 0;
  return peerReply.role === 'primary' && !areRolesUnchanged && peerReply.cluster !== cluster;
}
