/**
 * Checks that every answer to a linearizable get has evidence (S17, ADR 56): an index that a leader
 * has granted or a quorum has confirmed, and a storage that had applied it. Only requests count that
 * the gateway sent after the get had arrived. So a rule that is broken shows at once, and not only
 * in the rare run in which it also makes a read stale.
 */
/// <reference lib="esnext.collection" />
import {
  clusterTagOf,
  decodeRead,
  decodeReadIndexReply,
  EARLY_READ_REPLY,
  FrameKind,
  TERM_REPLY,
  type TermReply,
} from '@kvstore/contract';
import { NO_CONFIGURATION } from '@kvstore/raft';
import { decodeUtf8 } from '@kvstore/std';
import { type FaultAtlas, FaultClass } from '../world/faults/fault-atlas.ts';
import { CLUSTER_ID } from '../world/identity.ts';
import type { SimProcess } from '../world/sim-process.ts';
import type { PeekedFrame } from './frame-bytes.ts';
import type { Ghost } from './ghost.ts';
import type { Ledger } from './ledger.ts';
import { isQuorum } from './quorums.ts';

const CLUSTER_TAG = clusterTagOf(CLUSTER_ID);
const READ_REQUESTS: ReadonlySet<number> = new Set([
  FrameKind.readIndex,
  FrameKind.termQuery,
  FrameKind.read,
  FrameKind.earlyRead,
]);

interface Exchange {
  readonly request: PeekedFrame;
  reply?: PeekedFrame;
}

export class ReadInvariants {
  readonly #ghost: Ghost;
  readonly #ledger: Ledger;
  readonly #atlas: FaultAtlas;
  readonly #byName = new Map<string, Exchange>();
  /** The requests of each gateway, in the order in which it sent them. */
  readonly #byGateway = new Map<SimProcess, Exchange[]>();

  constructor(ghost: Ghost, ledger: Ledger, atlas: FaultAtlas) {
    this.#ghost = ghost;
    this.#ledger = ledger;
    this.#atlas = atlas;
  }

  sent(from: SimProcess, request: PeekedFrame, name: string | undefined): void {
    if (name === undefined || !READ_REQUESTS.has(request.kind)) return;
    const exchange = { request };
    this.#byName.set(name, exchange);
    this.#exchangesOf(from).push(exchange);
  }

  answered(name: string, reply: PeekedFrame): void {
    const exchange = this.#byName.get(name);
    if (exchange !== undefined) exchange.reply = reply;
  }

  /** Called when a linearizable get arrives. The result is called when the get has been served. */
  arrives(gateway: SimProcess): () => void {
    const exchanges = this.#exchangesOf(gateway);
    const { length: first } = exchanges;
    const { acknowledgedIndex } = this.#ghost;
    return () => {
      const since = exchanges.slice(first);
      const confirmed = confirmedIndexes(since);
      if (confirmed.length > 0) this.#atlas.count(FaultClass.leaderConfirmedByGateway);
      const index = Math.min(...grantedIndexes(since), ...confirmed);
      this.#ledger.expect('S17', index !== Infinity, () => {
        return `${gateway.machine} serves a get for which nobody has confirmed a leader`;
      });
      this.#ledger.expect('I19', index >= acknowledgedIndex, () => {
        return `${gateway.machine} has index ${index} for a get that arrived when ${acknowledgedIndex} was acknowledged`;
      });
      const isApplied = since.some((exchange) => appliedIn(exchange) >= index);
      this.#ledger.expect('S17', isApplied, () => {
        return `${gateway.machine} serves a get at ${index}, which no storage that answered had applied`;
      });
    };
  }

  #exchangesOf(gateway: SimProcess): Exchange[] {
    return this.#byGateway.getOrInsertComputed(gateway, () => []);
  }
}

function grantedIndexes(exchanges: readonly Exchange[]): readonly number[] {
  return exchanges.flatMap(({ reply }) => {
    if (reply?.kind !== FrameKind.readIndexReply) return [];
    const answer = decodeReadIndexReply(reply.body);
    return answer.kind === 'granted' ? [answer.index] : [];
  });
}

function confirmedIndexes(exchanges: readonly Exchange[]): readonly number[] {
  const replies: (TermReply & { readonly sender: string })[] = exchanges
    .flatMap(({ reply }) => (reply?.kind === FrameKind.termReply ? [reply] : []))
    .map(({ body, sender }) => ({ ...TERM_REPLY.decode(body), sender: decodeUtf8(sender) }))
    .filter(({ clusterTag }) => clusterTag === CLUSTER_TAG);
  return replies.flatMap(({ term, unconfirmed }) => {
    if (unconfirmed === undefined) return [];
    const isInTerm = (voter: string): boolean =>
      replies.some((each) => each.sender === `consensus/${voter}` && each.term === term);
    return isQuorum({ ...NO_CONFIGURATION, ...unconfirmed }, isInTerm) ? [unconfirmed.index] : [];
  });
}

/** The index that the storage had applied at least, if one of this cluster has answered. Otherwise -1. */
function appliedIn({ request, reply }: Exchange): number {
  if (reply === undefined) return -1;
  if (request.kind === FrameKind.read) return decodeRead(request.body).minIndex;
  if (request.kind !== FrameKind.earlyRead) return -1;
  const { clusterTag, applied } = EARLY_READ_REPLY.decode(reply.body).body;
  return clusterTag === CLUSTER_TAG ? applied : -1;
}
