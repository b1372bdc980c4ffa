/**
 * Failover lets a standby region take over from a failed primary, without both serving at once. So
 * a gateway of the primary serves only while it has a lease (a "promise" in the glossary), which
 * lasts for `promiseMs`.
 *
 * The gateway renews its lease in rounds, one per second by default. A round reads the local
 * region, and asks the other region (`peer`) and a third store (`witness`) whether a takeover has
 * begun. The witness stores a lock that decides between the two regions.
 *
 * The gateways of the standby run the same rounds, and a round also carries out the takeover: it
 * may swap the lock, and promote or demote the local region.
 *
 * `Protocol` makes the decisions. This class does the IO for it, answers the other region's
 * questions, and reports the result in the log, the status and the metrics.
 */
import { randomBytes } from 'node:crypto';
import type { KvCluster } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { type Clock, crash, type Timer, type Timers } from '@kvstore/std';
import type { Peer } from '../mirror/peer.ts';
import { ask } from './ask.ts';
import { describeAwaitedCopy, peerProblem, whyNotServing, witnessProblem } from './diagnosis.ts';
import type { Answers, FailoverTimes, Region } from './facts.ts';
import { FencedClient } from './fenced-client.ts';
import type { LocalRegion } from './local-region.ts';
import type { FailoverHealth } from './metrics.ts';
import { isSuperseded, Protocol, type Request } from './protocol.ts';
import { decodeReport, encodeReport, type FailoverReply } from './report.ts';
import type { Witness } from './witness.ts';
import { WriteProbe } from './write-probe.ts';

export interface FailoverParts {
  readonly times: FailoverTimes;
  /** How long a takeover may copy after its wait. Infinite if there is no limit. */
  readonly copyLimitMs: number;
  readonly localRegion: LocalRegion;
  readonly peer: Peer;
  /** The timeout of each request of a round. */
  readonly timeoutMs: number;
  readonly client: KvCluster;
  readonly witness: Witness;
  readonly hasActiveNamespaces: () => boolean;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: EventLog;
}

const ROUNDS_PER_LEASE = 30;
const PROBES_PER_LEASE = 10;
const POLL_MS = 50;
const NOT_ASKED = 'not asked yet';

export class Failover {
  /**
   * The client for all user requests. It is "fenced": it refuses requests while this gateway holds
   * no lease.
   */
  readonly client: FencedClient;
  readonly #parts: FailoverParts;
  readonly #protocol: Protocol;
  /** The latest problem with the peer and with the witness. Undefined means that there is none. */
  readonly #problems: Record<'peer' | 'witness', string | undefined> = {
    peer: NOT_ASKED,
    witness: NOT_ASKED,
  };
  readonly #probe: WriteProbe;
  /** Infinite while the probe runs. */
  #probeDueAtMs = -Infinity;
  #lastLoggedSummary: string | undefined;
  /** A role change that fails is tried in every round, and logged once. */
  #lastRoleFailure: string | undefined;
  #timer: Timer | undefined;
  #round: Promise<void> | undefined;
  #isStopped = false;

  constructor(parts: FailoverParts) {
    this.#parts = parts;
    this.client = new FencedClient(parts.client, () => this.refusal);
    this.#probe = new WriteProbe(parts.client, parts.timeoutMs);
    this.#protocol = new Protocol(parts.times, parts.copyLimitMs, parts.clock, () =>
      randomBytes(8).toString('hex'),
    );
  }

  /** The failure for refused requests, or undefined while this gateway holds a lease. */
  get refusal(): Failure | undefined {
    if (this.#protocol.isServing) return undefined;
    const detail = `Not served here, because ${this.#whyNotServing()}.`;
    return failure('NOT_PRIMARY', detail);
  }

  /**
   * Whether the other region has taken over from this one, or is doing so, as of the last round.
   * False if an operator has promoted this region since: `turn` counts its role changes.
   */
  isReplaced(turn: number): boolean {
    const { region, answers } = this.#protocol;
    if (region?.turn !== turn) return false;
    const { yieldedTurn = turn } = region.state;
    return yieldedTurn === turn && isSuperseded(region, answers);
  }

  /** A one-line status as of the last round. */
  get summary(): string {
    const { isServing } = this.#protocol;
    const own = isServing ? 'serving as the primary' : `not serving: ${this.#whyNotServing()}`;
    const others = Object.entries(this.#problems).map(
      ([name, problem]) => `${name}: ${problem ?? 'ok'}`,
    );
    const { problem: writeProblem } = this.#probe;
    const writes = writeProblem === undefined ? [] : [`cannot write: ${writeProblem}`];
    return [...writes, own, ...others].join('; ');
  }

  /**
   * Answers the other region's request for this region's state. The state is read for each request
   * and never cached, because the reply may renew that region's lease.
   */
  async report(): Promise<FailoverReply | Failure> {
    const region = await this.#readRegion();
    if (isFailure(region)) return region;
    const { peer = 'ok', witness = 'ok' } = this.#problems;
    const { awaitedCopy } = this.#protocol;
    return {
      ...encodeReport(this.#protocol.report(region)),
      peer,
      witness,
      waits_for: awaitedCopy && describeAwaitedCopy(region, awaitedCopy.finalRevision),
    };
  }

  get isImpaired(): boolean {
    const { isPeerOk, isWitnessOk, canWrite } = this.health;
    return !(isPeerOk && isWitnessOk && canWrite);
  }

  get health(): FailoverHealth {
    const { peer, witness } = this.#problems;
    const { isServing } = this.#protocol;
    return {
      isServing,
      isPeerOk: peer === undefined,
      isWitnessOk: witness === undefined,
      canWrite: this.#probe.problem === undefined,
    };
  }

  /**
   * Waits up to `timeoutMs` for the other region to leave the phase `established`, in which it may
   * serve as the primary. A region leaves that phase once it records that it was replaced.
   */
  async untilPeerYields(timeoutMs: number): Promise<void> {
    const { clock, timers } = this.#parts;
    const endMs = clock.monotonicMs() + timeoutMs;
    const isPeerEstablished = () => this.#protocol.answers.peer?.state.phase === 'established';
    while (isPeerEstablished() && !this.#isStopped && clock.monotonicMs() + POLL_MS < endMs) {
      await new Promise<void>((resolve) => timers.after(POLL_MS, resolve));
    }
  }

  start(): void {
    this.#round = this.#runRound();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#parts.witness.close();
    await this.#round;
  }

  #whyNotServing(): string {
    return whyNotServing(this.#protocol, this.#parts.hasActiveNamespaces());
  }

  async #readRegion(): Promise<Region | Failure> {
    const region = await this.#parts.localRegion.read();
    return isFailure(region) ? region : { ...region, writeProblem: this.#probe.problem };
  }

  /** Runs beside the rounds, so that a slow write does not delay the renewal of the lease. */
  async #probeIfDue(): Promise<void> {
    const { clock, times } = this.#parts;
    const nowMs = clock.monotonicMs();
    if (nowMs < this.#probeDueAtMs || this.#protocol.region === undefined) return;
    this.#probeDueAtMs = Infinity;
    await this.#probe.run();
    this.#probeDueAtMs = nowMs + times.promiseMs / PROBES_PER_LEASE;
  }

  async #runRound(): Promise<void> {
    const { times, timers, log } = this.#parts;
    // The round is a generator: it yields each IO request, and is resumed with the result.
    const steps = this.#protocol.round();
    let step = steps.next();
    while (step.done !== true && !this.#isStopped) {
      step = steps.next(await this.#executeStep(step.value));
    }
    if (this.#isStopped) return;
    this.#probeIfDue().catch(crash);
    const { refusal, summary } = this;
    if (refusal !== undefined) this.client.endWatches(refusal);
    if (summary !== this.#lastLoggedSummary) {
      log.event(this.isImpaired ? 'warn' : 'info', `failover: ${summary}`);
      this.#lastLoggedSummary = summary;
    }
    this.#timer = timers.after(times.promiseMs / ROUNDS_PER_LEASE, () => {
      this.#round = this.#runRound();
    });
  }

  /**
   * Carries out one step that the protocol has yielded, and returns the result to resume it with.
   * `request.with` holds the arguments of the step. `Requests` describes the steps: for example,
   * `swap` is a compare-and-set of the lock that the witness stores.
   */
  async #executeStep(request: Request): Promise<unknown> {
    const { localRegion, witness } = this.#parts;
    switch (request.kind) {
      case 'read': {
        const region = await this.#readRegion();
        return isFailure(region) ? undefined : region;
      }
      case 'ask':
        return this.#askPeerAndWitness();
      case 'store':
        return localRegion.store(...request.with);
      case 'swap':
        return witness.swap(...request.with).catch((error: Error) => {
          this.#problems.witness = error.message;
          return false;
        });
      case 'promote':
      case 'demote':
        return this.#logRoleChange(request.kind, await localRegion[request.kind]());
      // An operator has promoted this region after it was replaced. `advance` raises its generation
      // (the number that orders primaries) above that of the region that replaced it.
      case 'advance':
        return this.#logRoleChange('reinstate', await localRegion.advance(...request.with));
    }
  }

  /** Logs the outcome of a role change, and returns whether the change succeeded. */
  #logRoleChange(
    verb: 'promote' | 'demote' | 'reinstate',
    changeFailure: Failure | undefined,
  ): boolean {
    const { log } = this.#parts;
    if (changeFailure === undefined) log.event('warn', `failover: this region is ${verb}d`);
    else if (changeFailure.detail !== this.#lastRoleFailure)
      log.event('error', `failover: cannot ${verb} this region`, { cause: changeFailure.detail });
    this.#lastRoleFailure = changeFailure?.detail;
    return changeFailure === undefined;
  }

  async #askPeerAndWitness(): Promise<Answers> {
    const { peer, witness, timeoutMs } = this.#parts;
    // A round reaches the step `ask` only after it has read the local region.
    const region = this.#protocol.region as NonNullable<Protocol['region']>;
    const peerAnswer = ask(peer, '/admin/failover', timeoutMs).then(decodeReport);
    const [report, lock] = await Promise.all([
      this.#awaitAnswer('peer', peerAnswer, (answer) => peerProblem(region, answer)),
      this.#awaitAnswer('witness', witness.read(), (answer) => witnessProblem(region, answer)),
    ]);
    return { peer: report, lock };
  }

  /** Updates `#problems[name]` from the answer. Returns undefined if the request fails. */
  async #awaitAnswer<Answer>(
    name: 'peer' | 'witness',
    pendingAnswer: Promise<Answer>,
    problemOf: (answer: Answer) => string | undefined,
  ): Promise<Answer | undefined> {
    try {
      const answer = await pendingAnswer;
      this.#problems[name] = problemOf(answer);
      return answer;
    } catch (error) {
      this.#problems[name] = (error as Error).message;
      return undefined;
    }
  }
}
