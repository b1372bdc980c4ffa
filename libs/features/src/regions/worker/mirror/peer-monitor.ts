/**
 * Polls the role of the other region, the "peer". Demotes this store in two cases: it is a primary
 * and the other region was promoted in its place, or it is an empty store that was set up in place
 * of a lost region. Raises an alarm while neither region follows the other.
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
import { mirrorDocument } from './document.ts';
import { readKnownPeer, rememberDemotion, rememberPeer } from './known-peer.ts';
import type { MirrorLink } from './link.ts';
import { isNewStore, findRecreatedRegion } from './replacement.ts';
import { demote, generationOf, peerStatus } from './roles.ts';
import type { Status } from './status.ts';
import { ask, catchFailure, type MirrorClient, TIMEOUT_MS } from './store.ts';
import { runsEarlierRelease, mustYield } from './succession.ts';
import { lastRevisionCopiedBy } from './uncopied.ts';

interface Parts {
  readonly client: MirrorClient;
  readonly link: MirrorLink;
  readonly log: EventLog;
  /** Whether automatic failover is configured. The witness is the third store that decides a failover. */
  readonly hasWitness?: boolean;
}

/**
 * The region whose store was recreated after the two regions were paired, or undefined if neither
 * was. The pairing is read from both regions' sinks, because a primary keeps a sink for its
 * standby. `unknown` means that the sinks could not be read.
 */
type RecreatedRegion = 'own' | 'peer' | 'unknown' | undefined;

const TWO_PRIMARIES = 'The other region is a primary too, and the two diverge: demote one of them.';
const RECREATED_ALARMS = {
  own: 'The other region was paired with a different store. Run `kvstore mirror follow` here, after `kvstore mirror promote --force` there if that is not a primary. To use this store by itself, promote it with --force.',
  peer: 'The other region is not the store that this one was paired with, and has no copy of the keys. Run `kvstore mirror follow` there.',
} as const;
const ROLES_UNKNOWN = failure(
  'UNAVAILABLE',
  'Nothing was written: this gateway does not know the roles of the regions yet.',
);
const ASK_PEER_MS = 2_000;
/**
 * How long a check of the peer stays valid. Longer than the time from one status request to the end
 * of the next.
 */
const CONFIRMATION_VALID_MS = 3 * ASK_PEER_MS;
/** How long `checkBeforeStatus` may delay a reply. Shorter than the timeout of the peer's status request. */
const STATUS_WAIT_MS = 1_500;

export class PeerMonitor {
  readonly #parts: Parts;
  readonly #signal: AbortSignal;
  readonly #isActiveActive: () => boolean;
  #lastAskedMs = -Infinity;
  #runningCheck: Promise<Failure | void> | undefined;
  /** Consecutive requests without an answer. Each goes to the next address. */
  #unansweredCount = 0;
  #isPeerUpgraded = false;
  /**
   * The last check of the peer that gave this store no reason to step down: the store's turn at
   * that check, and when the check began.
   */
  #lastConfirmation: { readonly turn: number; readonly askedMs: number } | undefined;
  /** An alarm is valid only until this store's turn changes. */
  #alarm: { readonly turn: number; readonly text: string } | undefined;
  #newStoreCheck: Promise<Failure | undefined> | undefined;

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
   * Delays a write to a new store until the store has asked its peer, and has demoted itself if it
   * has to. An unreachable peer counts as asked. Resolves with a failure if the check could not be
   * completed in time, and otherwise with undefined.
   */
  checkBeforeFirstWrite(timeoutMs: number): Promise<Failure | undefined> {
    this.#newStoreCheck ??= catchFailure(() => this.#checkNewStore()).finally(
      () => (this.#newStoreCheck = undefined),
    );
    return Promise.race([this.#newStoreCheck, delay(timeoutMs, ROLES_UNKNOWN, { ref: false })]);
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

  /**
   * Keeps both regions from stepping down at once. Called before this store reports its status.
   *
   * The risk arises if this store is a promoted standby, and its former primary runs an earlier
   * release. That release steps down as soon as this store reports the primary role. If this store
   * then found that it must step down too, no primary would be left. So this store asks the peer,
   * and steps down if necessary, before it reports its role.
   *
   * Returns whether the peer was asked. Throws `FailureException`.
   */
  async checkBeforeStatus(state: MirrorState): Promise<boolean> {
    // A promoted standby is a primary with a `source`: the cluster that it used to follow.
    if (state.role !== 'primary' || state.source === '' || this.#isPeerUpgraded) return false;
    // The risk exists only if this store's record of the peer has an empty fingerprint, as it does
    // for a peer on an earlier release.
    if ((await readKnownPeer(this.#parts.client, state))?.fingerprint !== '') return false;
    await Promise.race([
      this.#startOrJoinCheck(state),
      delay(STATUS_WAIT_MS, undefined, { ref: false }),
    ]);
    return true;
  }

  async #checkNewStore(): Promise<Failure | undefined> {
    const { client, link } = this.#parts;
    // An edge only mirrors a key range of its source, and is not one of two paired regions.
    if (link.edge !== undefined) return undefined;
    // Each pass asks one address of the peer. One extra pass sees the result of the last check.
    for (let asked = 0; asked <= link.peer.addressCount; asked++) {
      const state = await ask(client, { kind: 'mirror' });
      if (this.isRoleConfirmed(state) || !(await isNewStore(client, state))) return undefined;
      // A check may fail while it writes the demotion. The caller would mistake that failure for
      // the outcome of its own write, so it gets `ROLES_UNKNOWN` instead.
      const checkFailure = await this.#startOrJoinCheck(state);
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
   *   2. This store is new, and the peer was paired with another store: this store is demoted.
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
      // The peer counts as unreachable only after all of its addresses have failed.
      if (this.#unansweredCount < link.peer.addressCount) return;
    } else {
      this.#unansweredCount = 0;
      this.#isPeerUpgraded = !runsEarlierRelease(peerReply);
      // If the peer is this store's former source, runs an earlier release and is now demoted,
      // record its turn.
      await rememberDemotion(client, state, peerReply);
      const recreated = await this.#recreatedRegion(peerReply, state);
      if (recreated === 'own') {
        const wasDemoted = await this.#demoteIfNew(state);
        if (wasDemoted) return;
      }
      const isPeerRivalPrimary = isRivalPrimary(peerReply, state, requireStoreId(client));
      // Yielding demotes this store, and records the peer's promotion. A primary may always yield.
      //
      // A store that is already demoted must not yield if either region was recreated, because the
      // peer is then an unrelated store. If this store were later promoted by force, the record
      // would make that peer step down.
      const mayYield = isPeerRivalPrimary && (recreated === undefined || state.role === 'primary');
      if (mayYield && (await this.#isSucceededBy(peerReply, state)))
        return this.#yieldTo(peerReply, state);
      // If the sinks could not be read, leave the alarm as it is. Two primaries can be detected
      // without the sinks.
      if (recreated !== 'unknown' || isPeerRivalPrimary)
        this.#setAlarm(this.#alarmFor(peerReply, state, recreated), state);
    }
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

  #alarmFor(peerReply: Status, state: MirrorState, recreated: RecreatedRegion): string | undefined {
    if (this.#isActiveActive()) return undefined;
    const isEitherRecreated = recreated === 'own' || recreated === 'peer';
    if (state.role === 'primary' && peerReply.role === 'primary') {
      const isPeerRivalPrimary = isRivalPrimary(
        peerReply,
        state,
        requireStoreId(this.#parts.client),
      );
      return isPeerRivalPrimary || isEitherRecreated ? TWO_PRIMARIES : undefined;
    }
    // This store was set up in place of a lost primary. No alarm is needed here, because the peer,
    // which was that primary's standby, raises one.
    if (recreated === 'own' && state.role === 'primary') return undefined;
    return isEitherRecreated ? RECREATED_ALARMS[recreated] : undefined;
  }

  #setAlarm(text: string | undefined, state: MirrorState): void {
    if (text !== undefined && text !== this.currentAlarm(state))
      this.#parts.log.event('error', text);
    this.#alarm = text === undefined ? undefined : { turn: state.turn, text };
  }

  /** Whether the other region has succeeded this store as the primary. */
  async #isSucceededBy(peerReply: Status, state: MirrorState): Promise<boolean> {
    const { client, link, hasWitness = false } = this.#parts;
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
    const { pair, generation } = orThrow(
      await link.peer.call<ReplyOf<'FailoverStatus'>>(
        'GET',
        '/admin/failover',
        {},
        ASK_PEER_MS,
        this.#signal,
      ),
    );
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
    // Find the last revision of this store that the other region has. `inheritedRevision` is the
    // fallback: if this store was that region's standby, everything up to its promotion came from
    // there.
    const inheritedRevision =
      state.source === cluster && state.sourceLineage === lineage ? state.changedRevision : 0;
    const copiedRevision = (await lastRevisionCopiedBy(client, peerReply)) ?? inheritedRevision;
    // Check again: the role may have changed while the peer was asked.
    if ((await ask(client, { kind: 'mirror' })).turn !== state.turn) return;
    // A store that is already demoted is demoted again only to record `copiedRevision` as its
    // `cursor`, if that was unknown (0).
    if (isPrimary || (state.cursor === 0 && copiedRevision > 0))
      orThrow(await demote(client, TIMEOUT_MS, copiedRevision));
    if (isPrimary) {
      const remedy = `run kvstore mirror status, and see ${manualPage('operate/regions')}`;
      log.event('error', 'this store is demoted, because the other region was promoted', {
        remedy,
      });
    }
    await rememberPeer(client, state, { cluster, lineage, turn, fingerprint: '' });
  }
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
