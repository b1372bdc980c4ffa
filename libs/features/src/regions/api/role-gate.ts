/**
 * The cluster client for the requests of callers at a store that is one of several regions. Apply
 * refuses writes by the store's role. This class does the same for reads and watches.
 *
 * Invariants
 *   1. A standby or a demoted store answers a read of the present, or keeps a watch open, only if
 *      its caller accepts a copy (`read-rules.ts`). The role is read beside each read, because a
 *      cached one would let a demoted store answer after its successor has taken a write.
 *   2. An edge answers default reads once it has a complete copy, and no read that names a level
 *      as strong as linearizable.
 *   3. A mirror answers a read with a minimum revision of its source only if it has copied that.
 *   4. After a start, the first write and the first read wait for `checkPeer`.
 */
import {
  type Consistency,
  type KvCluster,
  type QueryOptions,
  type Watch,
  type WatchRequest,
  type WatchSink,
} from '@kvstore/cluster-client';
import { type Failure, isFailure } from '@kvstore/contract';
import { TimeLeft } from '@kvstore/service';
import type { MirrorState } from '@kvstore/state-machine';
import { generationOf } from '../apply/generations.ts';
import { ClientDecorator } from './client-decorator.ts';
import { PrimaryWatches } from './primary-watches.ts';
import {
  acceptsCopy,
  isAnswerOfPrimary,
  isLocalQuery,
  revisionOfQuery,
  type SeenRole,
} from './read-rules.ts';
import { type RoleAnswer, RoleReads } from './role-reads.ts';
import {
  EDGE_IS_INCOMPLETE,
  EDGE_IS_NOT_LINEARIZABLE,
  notPrimary,
  revisionNotCopied,
  revisionOfOtherRegion,
  ROLE_HAS_CHANGED,
} from './role-refusals.ts';

export interface RegionView {
  /** The role as last polled, less than a second ago. */
  readonly polledState: () => MirrorState | undefined;
  /** Whether this primary knows of its successor, and cannot store its demotion. A witness fences it. */
  readonly isReplaced: (state: MirrorState) => boolean;
  /**
   * Asks the other region whether this one was replaced, and then demotes it. Undefined if there is
   * no peer, or if a witness decides that.
   */
  readonly checkPeer: ((timeoutMs: number) => Promise<Failure | undefined>) | undefined;
}

type Answer = Failure | { readonly kind: string; readonly revision: number };
type Send<Result> = (timeoutMs: number) => Promise<Result>;

const DEFAULT_READ: QueryOptions = {
  consistency: { kind: 'linearizable' },
  minRevision: undefined,
};

export class RoleGate extends ClientDecorator implements KvCluster {
  readonly #client: KvCluster;
  readonly #region: RegionView;
  readonly #roles: RoleReads;
  readonly #watches: PrimaryWatches;
  /** Undefined once the check has passed. */
  #checkPeer: RegionView['checkPeer'];
  /** Undefined unless the last check has found a primary. */
  #lastPrimary: SeenRole | undefined;

  constructor(client: KvCluster, region: RegionView) {
    super(client);
    this.#client = client;
    this.#region = region;
    this.#checkPeer = region.checkPeer;
    this.#roles = new RoleReads(client);
    this.#watches = new PrimaryWatches(client, (turn) => this.#whyWatchEnds(turn));
  }

  readonly write: KvCluster['write'] = (request, timeoutMs, allowedBy) =>
    this.#checkPeer === undefined
      ? this.#client.write(request, timeoutMs, allowedBy)
      : this.#afterPeerCheck(timeoutMs, (leftMs) => this.#client.write(request, leftMs, allowedBy));

  readonly get: KvCluster['get'] = (request, timeoutMs) =>
    this.#read(request, request.atRevision, timeoutMs, (leftMs) =>
      this.#client.get(request, leftMs),
    );

  readonly query: KvCluster['query'] = (query, options, timeoutMs) => {
    const send = (leftMs: number) => this.#client.query(query, options, leftMs);
    if (isLocalQuery(query)) return send(timeoutMs);
    return this.#read(options, revisionOfQuery(query), timeoutMs, send);
  };

  watch(request: WatchRequest, sink: WatchSink): Watch {
    const { consistency = DEFAULT_READ.consistency, timeoutMs } = request;
    if (consistency.kind === 'eventual') return this.#client.watch(request, sink);
    const admit = () =>
      this.#afterPeerCheck(timeoutMs, async (leftMs) => {
        const answer = await this.#roles.read('linearizable', leftMs);
        if (isFailure(answer)) return answer;
        return this.#refusalOf(answer.result, consistency) ?? answer.result.turn;
      });
    return this.#watches.open(request, sink, admit);
  }

  #read<Result extends Answer>(
    read: QueryOptions,
    atRevision: number | undefined,
    timeoutMs: number,
    send: Send<Result>,
  ): Promise<Result | Failure> {
    const { consistency, minRevision } = read;
    if (consistency.kind === 'eventual' && minRevision !== undefined)
      return this.#readCopy(minRevision, timeoutMs, send);
    if (acceptsCopy(read)) return send(timeoutMs);
    if (atRevision !== undefined) return this.#readPast(atRevision, timeoutMs, send);
    // An edge never takes another role, so its polled state is enough to admit a read.
    const polled = this.#region.polledState();
    const isAdmittedByEdge =
      polled?.role === 'edge' &&
      (this.#refusalOf(polled, consistency) ?? refusalOfMinimum(polled, minRevision)) === undefined;
    if (isAdmittedByEdge) return send(timeoutMs);
    // The peer cannot be checked without a quorum, which a session read does not need.
    if (this.#checkPeer === undefined || consistency.kind === 'session')
      return this.#readPresent(read, timeoutMs, send);
    return this.#afterPeerCheck(timeoutMs, (leftMs) => this.#readPresent(read, leftMs, send));
  }

  async #readPresent<Result extends Answer>(
    { consistency, minRevision }: QueryOptions,
    timeoutMs: number,
    send: Send<Result>,
  ): Promise<Result | Failure> {
    const time = new TimeLeft(timeoutMs);
    const before = this.#lastPrimary;
    const level = consistency.kind === 'session' ? 'eventual' : consistency.kind;
    const role = this.#roles.read(level, timeoutMs);
    // At a known primary, the read need not wait for the role.
    const earlyResult = before && send(timeoutMs);
    const answer = await earlierFailure(role, earlyResult);
    if (isFailure(answer)) return answer;
    const state = answer.result;
    const during = seenRole(state, answer.revision);
    const refusal = this.#refusalOf(state, consistency) ?? refusalOfMinimum(state, minRevision);
    this.#lastPrimary = during.isPrimary && refusal === undefined ? during : undefined;
    if (refusal !== undefined) return refusal;
    if (state.role === 'edge') return send(Math.max(time.ms, 1));
    if (before !== undefined && earlyResult !== undefined) {
      const result: Answer = await earlyResult;
      if (isFailure(result) || isAnswerOfPrimary(before, during, generationOf(result.revision)))
        return earlyResult;
    }
    const repeated = send(Math.max(time.ms, 1));
    const result: Answer = await repeated;
    if (isFailure(result)) return result;
    const isCurrent = isAnswerOfPrimary(during, during, generationOf(result.revision));
    return isCurrent ? repeated : ROLE_HAS_CHANGED;
  }

  /**
   * A client with the addresses of both regions may ask here for the next page of a listing of the
   * primary. It has to move on, and not to begin again.
   */
  async #readPast<Result extends Answer>(
    revision: number,
    timeoutMs: number,
    send: Send<Result>,
  ): Promise<Result | Failure> {
    const state = this.#region.polledState();
    const isPassive = state?.role === 'standby' || state?.role === 'demoted';
    if (!isPassive) return send(timeoutMs);
    const [asked, own] = [generationOf(revision), generationOf(state.changedRevision)];
    const isOfOtherRegion = state.role === 'standby' ? asked < own : asked > own;
    return isOfOtherRegion ? revisionOfOtherRegion(revision) : send(timeoutMs);
  }

  async #readCopy<Result>(
    minRevision: number,
    timeoutMs: number,
    send: Send<Result>,
  ): Promise<Result | Failure> {
    const time = new TimeLeft(timeoutMs);
    const answer = await this.#roles.read('eventual', timeoutMs);
    if (isFailure(answer)) return answer;
    return refusalOfMinimum(answer.result, minRevision) ?? send(Math.max(time.ms, 1));
  }

  #refusalOf(state: MirrorState, consistency: Consistency): Failure | undefined {
    if (state.role === 'primary')
      return this.#region.isReplaced(state) ? notPrimary(state.role) : undefined;
    if (state.role !== 'edge') return notPrimary(state.role);
    const isStrong =
      consistency.kind === 'lease' ||
      (consistency.kind === 'linearizable' && consistency.isRequested === true);
    if (isStrong) return EDGE_IS_NOT_LINEARIZABLE;
    const isInFirstCopy = state.copy !== undefined && state.syncedAt === 0;
    return isInFirstCopy ? EDGE_IS_INCOMPLETE : undefined;
  }

  /** `turn` is that in which the watches were admitted. A polled state may be older. */
  #whyWatchEnds(turn: number): Failure | undefined {
    const state = this.#region.polledState();
    if (state === undefined || state.turn < turn || state.role === 'edge') return undefined;
    return this.#refusalOf(state, DEFAULT_READ.consistency);
  }

  async #afterPeerCheck<Result>(timeoutMs: number, send: Send<Result>): Promise<Result | Failure> {
    const time = new TimeLeft(timeoutMs);
    const refusal = await this.#checkPeer?.(timeoutMs);
    if (refusal !== undefined) return refusal;
    this.#checkPeer = undefined;
    return send(Math.max(time.ms, 1));
  }
}

/** The role may have a longer timeout than the read, whose failure need not wait for it. */
function earlierFailure(
  role: Promise<RoleAnswer>,
  read: Promise<Answer> | undefined,
): Promise<RoleAnswer> {
  if (read === undefined) return role;
  const hasTimedOut = ({ code }: Failure) => code === 'DEADLINE_EXCEEDED' || code === 'NO_LEADER';
  return Promise.race([
    role,
    read.then((each) => (isFailure(each) && hasTimedOut(each) ? each : role)),
  ]);
}

function seenRole({ role, turn }: MirrorState, revision: number): SeenRole {
  return { isPrimary: role === 'primary', turn, generation: generationOf(revision) };
}

/** A mirror's own revisions are above all of its source, so they would satisfy any such minimum. */
function refusalOfMinimum(state: MirrorState, minRevision = 0): Failure | undefined {
  const isMirror = state.role === 'standby' || state.role === 'edge';
  const isOfSource = isMirror && minRevision < state.changedRevision;
  const copied = state.copy === undefined ? state.cursor : 0;
  return isOfSource && minRevision > copied ? revisionNotCopied(minRevision) : undefined;
}
