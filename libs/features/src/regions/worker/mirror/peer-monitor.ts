/** Asks the other region for its role. It demotes a primary that was replaced, and reports two primaries. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ReplyOf } from '@kvstore/api';
import { isFailure, orThrow } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { clusterOf } from '@kvstore/service';
import type { MirrorState } from '@kvstore/state-machine';
import { manualPage } from '@kvstore/std';
import { mirrorDocument } from './document.ts';
import { knownPeer, rememberDemotion, rememberPeer } from './known-peer.ts';
import type { MirrorLink } from './link.ts';
import { demote, generationOf, peerStatus } from './roles.ts';
import type { Status } from './status.ts';
import { ask, caught, type MirrorClient, TIMEOUT_MS } from './store.ts';
import { isOfEarlierRelease, mustYield } from './succession.ts';
import { copiedBy } from './uncopied.ts';

interface Parts {
  readonly client: MirrorClient;
  readonly link: MirrorLink;
  readonly log: EventLog;
  readonly hasWitness?: boolean;
}

export const TWO_PRIMARIES =
  'The other region is a primary too, and the two diverge: demote one of them.';
const ASK_PEER_MS = 2_000;
/** Longer than the time from one status request to the end of the next. */
const CONFIRMED_MS = 3 * ASK_PEER_MS;
/** Shorter than the peer waits for the status. */
const STATUS_WAIT_MS = 1_500;

export class PeerMonitor {
  readonly #parts: Parts;
  readonly #signal: AbortSignal;
  readonly #isActiveActive: () => boolean;
  #askedMs = -Infinity;
  #checking: Promise<unknown> | undefined;
  /** Consecutive requests without an answer. Each goes to the next address. */
  #failures = 0;
  #isPeerUpgraded = false;
  #confirmed: { readonly turn: number; readonly askedMs: number } | undefined;
  /** The own turn in which the peer last answered as a second primary. */
  #contestedTurn: number | undefined;

  constructor(parts: Parts, signal: AbortSignal, isActiveActive: () => boolean) {
    this.#isActiveActive = isActiveActive;
    this.#parts = parts;
    this.#signal = signal;
  }

  hasRival({ turn }: MirrorState): boolean {
    return this.#contestedTurn === turn;
  }

  /** It has asked the peer lately, in this turn, and has not learned that it was replaced. A peer that is away counts. */
  isConfirmed({ turn }: MirrorState): boolean {
    const last = this.#confirmed;
    return last?.turn === turn && performance.now() - last.askedMs < CONFIRMED_MS;
  }

  /** For a primary or a demoted store. */
  async poll(state: MirrorState): Promise<void> {
    const isUrgent = state.role === 'primary' && !this.isConfirmed(state);
    if (isUrgent || performance.now() - this.#askedMs >= ASK_PEER_MS) await this.#checkOnce(state);
  }

  /**
   * A primary of an earlier release yields as soon as its former standby shows itself as a primary. So that standby
   * first finds out whether it has to yield itself. Returns whether it has asked. Throws `FailureException`.
   */
  async beforeStatus(state: MirrorState): Promise<boolean> {
    if (state.role !== 'primary' || state.source === '' || this.#isPeerUpgraded) return false;
    if ((await knownPeer(this.#parts.client, state))?.fingerprint !== '') return false;
    await Promise.race([this.#checkOnce(state), delay(STATUS_WAIT_MS, undefined, { ref: false })]);
    return true;
  }

  #checkOnce(state: MirrorState): Promise<unknown> {
    this.#checking ??= caught(() => this.#check(state)).finally(() => (this.#checking = undefined));
    return this.#checking;
  }

  async #check(state: MirrorState): Promise<void> {
    const { client, link } = this.#parts;
    const askedMs = (this.#askedMs = performance.now());
    const other = await peerStatus(link.peer, ASK_PEER_MS, this.#signal);
    if (isFailure(other)) {
      this.#failures += 1;
      if (this.#failures < link.peer.addressCount) return;
    } else {
      this.#failures = 0;
      this.#isPeerUpgraded = !isOfEarlierRelease(other);
      await rememberDemotion(client, state, other);
      const isRival = isSecondPrimary(other, state, clusterOf(client));
      if (isRival && (await this.#isReplacedBy(other, state))) return this.#yieldTo(other, state);
      this.#setAlarm(isRival && !this.#isActiveActive(), state);
    }
    this.#confirmed = { turn: state.turn, askedMs };
  }

  #setAlarm(isOn: boolean, state: MirrorState): void {
    if (isOn && !this.hasRival(state)) this.#parts.log.event('error', TWO_PRIMARIES);
    this.#contestedTurn = isOn ? state.turn : undefined;
  }

  async #isReplacedBy(other: Status, state: MirrorState): Promise<boolean> {
    const { client, link, hasWitness = false } = this.#parts;
    if (state.role === 'demoted') return true;
    const own = {
      ...mirrorDocument(state, clusterOf(client)),
      known_peer: await knownPeer(client, state),
    };
    if (!mustYield(own, other)) return false;
    if (!hasWitness) return true;
    // The older generation of a pair yields or advances by itself. If this one stepped down too, none would serve.
    const { pair, generation } = orThrow(
      await link.peer.call<ReplyOf<'FailoverStatus'>>(
        'GET',
        '/admin/failover',
        {},
        ASK_PEER_MS,
        this.#signal,
      ),
    );
    const { revision } = await ask(client, { kind: 'retention' });
    return !pair || (generation ?? 0) > generationOf(revision);
  }

  async #yieldTo(other: Status, state: MirrorState): Promise<void> {
    const { client, log } = this.#parts;
    const { cluster = '', lineage = 0, turn = 0 } = other;
    const isPrimary = state.role === 'primary';
    this.#confirmed = undefined;
    // A former standby has had its keys from the other region until its promotion.
    const inherited =
      state.source === cluster && state.sourceLineage === lineage ? state.changedRevision : 0;
    const copied = (await copiedBy(client, other)) ?? inherited;
    // Why again: the role may have changed while the peer was asked.
    if ((await ask(client, { kind: 'mirror' })).turn !== state.turn) return;
    if (isPrimary || (state.cursor === 0 && copied > 0))
      orThrow(await demote(client, TIMEOUT_MS, copied));
    if (isPrimary) {
      const remedy = `run kvstore mirror status, and see ${manualPage('operate/regions')}`;
      log.event('error', 'this store is demoted, because the other region was promoted', {
        remedy,
      });
    }
    await rememberPeer(client, state, { cluster, lineage, turn, fingerprint: '' });
  }
}

function isSecondPrimary(other: Status, { turn }: MirrorState, cluster: string): boolean {
  // Stores begin as primaries.
  const areNew = turn === 0 && (other.turn ?? 0) === 0;
  return other.role === 'primary' && !areNew && other.cluster !== cluster;
}
