/** Asks the other region for its role. It demotes a primary that was replaced, and reports two primaries. */
import type { EventLog } from '@kvstore/lifecycle/logs';
import { clusterOf } from '@kvstore/sinks';
import type { MirrorState } from '@kvstore/state-machine';
import { manualPage } from '@kvstore/std';
import { mirrorDocument } from './document.ts';
import { knownPeer, rememberPeer } from './known-peer.ts';
import type { MirrorLink } from './link.ts';
import { demote, peerStatus } from './roles.ts';
import type { Status } from './status.ts';
import { ask, isFailure, type MirrorClient, must, TIMEOUT_MS } from './store.ts';
import { isSuccessor, mustYield } from './succession.ts';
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

export class PeerMonitor {
  readonly #parts: Parts;
  readonly #signal: AbortSignal;
  #askedMs = -Infinity;
  /** The own turn in which the peer last answered as a second primary. */
  #contestedTurn: number | undefined;

  constructor(parts: Parts, signal: AbortSignal) {
    this.#parts = parts;
    this.#signal = signal;
  }

  hasRival({ turn }: MirrorState): boolean {
    return this.#contestedTurn === turn;
  }

  /** For a primary or a demoted store. Throws `FailureException`. */
  async check(state: MirrorState, isActiveActive: boolean): Promise<void> {
    const { client, link, log, hasWitness = false } = this.#parts;
    if (performance.now() - this.#askedMs < ASK_PEER_MS) return;
    this.#askedMs = performance.now();
    const other = await peerStatus(link.peer, ASK_PEER_MS, this.#signal);
    if (isFailure(other)) return;
    // Stores begin as primaries.
    const areNew = state.turn === 0 && (other.turn ?? 0) === 0;
    if (other.role !== 'primary' || areNew || other.cluster === clusterOf(client)) {
      this.#contestedTurn = undefined;
      return;
    }
    if (state.role === 'demoted') return this.#yieldTo(other, state);
    const own = {
      ...mirrorDocument(state, clusterOf(client)),
      known_peer: await knownPeer(client, state),
    };
    // A witness lets only the newer generation serve, so that one must not step down.
    if (hasWitness ? isSuccessor(other, own) : mustYield(own, other))
      return this.#yieldTo(other, state);
    if (!isActiveActive && !this.hasRival(state)) log.event('error', TWO_PRIMARIES);
    this.#contestedTurn = isActiveActive ? undefined : state.turn;
  }

  async #yieldTo(other: Status, state: MirrorState): Promise<void> {
    const { client, log } = this.#parts;
    const { cluster = '', lineage = 0, turn = 0 } = other;
    const isPrimary = state.role === 'primary';
    // A former standby has had its keys from the other region until its promotion.
    const inherited =
      state.source === cluster && state.sourceLineage === lineage ? state.changedRevision : 0;
    const copied = (await copiedBy(client, other)) ?? inherited;
    // Why again: the role may have changed while the peer was asked.
    if ((await ask(client, { kind: 'mirror' })).turn !== state.turn) return;
    if (isPrimary || (state.cursor === 0 && copied > 0))
      must(await demote(client, TIMEOUT_MS, copied));
    if (isPrimary) {
      const remedy = `run kvstore mirror status, and see ${manualPage('regions')}`;
      log.event('error', 'this store is demoted, because the other region was promoted', {
        remedy,
      });
    }
    await rememberPeer(client, state, { cluster, lineage, turn, fingerprint: '' });
  }
}
