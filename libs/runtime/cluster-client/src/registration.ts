/**
 * Registers the session that a gateway needs in order to write. A registration is a batch outside
 * any session. The gateway proposes it to the leader, and gets its outcome from a storage.
 *
 * A registration has two forms:
 *   - The legacy form carries no feature level, so every build can apply it. A cluster above level
 *     1 refuses it.
 *   - The newer form states the highest level that the gateway supports. The gateway sends it once
 *     it has learned that the cluster is above level 1, e.g. from a refusal of the legacy form.
 *
 * Each retry of a registration may begin another session. The gateway uses one, but reports
 * ("claims") all as its own. An unclaimed session might belong to a gateway of an older version, so
 * the cluster could not raise its feature level until that session expired.
 */
import {
  appendCommand,
  type BatchOutcomeBytes,
  beginBatch,
  type Bus,
  BusError,
  ConsensusOperation,
  encodePropose,
  type FrameCodec,
  FrameKind,
  type LiveSession,
  PROPOSE_REPLY,
  RefusalReason,
  type Subjects,
} from '@kvstore/contract';
import { ByteWriter, type Clock, type Random } from '@kvstore/std';
import { decodeOutcomes, encodeCommand, RejectCode } from '@kvstore/state-machine';
import type { Routing } from './routing.ts';

export interface RegistrationOptions {
  readonly gateway: string;
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly routing: Routing;
  readonly clock: Clock;
  readonly random: Random;
  readonly sessionTtlMs: number;
  /** The highest feature level that this build supports. */
  readonly knows: number;
  /** Feature level of the cluster's state, as far as it is known. */
  readonly featureLevel: () => number;
  /** Called when a refusal shows that the cluster's feature level is at least `level`. */
  readonly onLevel: (level: number) => void;
  readonly onFatal: (error: unknown) => void;
}

const LEVEL_MIN = 1;
const PROPOSE_TIMEOUT_MS = 1_000;
/** Without an outcome after this time the registration is retried. */
const RETRY_MS = 250;
/**
 * Retry interval after a refusal that shows this gateway to be too old for the cluster. It is long,
 * because such refusals continue until the gateway is upgraded, and each attempt adds a log entry.
 */
const REFUSED_RETRY_MS = 5_000;
/**
 * Number of registrations and sessions to remember. By the time that a session drops out of the
 * list, it has expired.
 */
const REMEMBERED_MAX = 32;

export class Registration {
  readonly #options: RegistrationOptions;
  /** The random batch number of the registration in progress. All its retries use this number. */
  #currentBatchNo: number | undefined;
  /**
   * True if any attempt of the current registration used the legacy form, which may be refused
   * regardless of this gateway's level.
   */
  #hasSentLegacyForm = false;
  /** Batch numbers of recent registrations. */
  #recentBatchNos: readonly number[] = [];
  /** The ids of the sessions that recent registrations have begun. */
  #claimedSessions: readonly number[] = [];
  #sentAtMs = Number.NEGATIVE_INFINITY;
  /** The reason for the refusal, if this gateway is too old for the cluster. */
  refusal: string | undefined;
  /** Why the leader has not appended the last attempt, if the cause is its disk. */
  leaderRefusal: RefusalReason | undefined;

  constructor(options: RegistrationOptions) {
    this.#options = options;
  }

  get sessions(): readonly number[] {
    return this.#claimedSessions;
  }

  /** Registers a new session, even if a registration is in progress. */
  restart(): void {
    this.#currentBatchNo = undefined;
    this.send();
  }

  /** Retries the registration, unless the last attempt was just now. */
  retryIfDue(): void {
    const pauseMs = this.refusal === undefined ? RETRY_MS : REFUSED_RETRY_MS;
    if (this.#options.clock.monotonicMs() - this.#sentAtMs > pauseMs) this.send();
  }

  /**
   * Sends the registration in progress, or begins one under a random batch number. The outcome
   * comes from a storage (see `receiveOutcomes`), so only a refusal in the leader's reply matters. A
   * bus error is left to `retryIfDue`.
   */
  send(): void {
    const { bus, frames, subjects, routing, gateway, clock, random } = this.#options;
    const { leader, home } = routing;
    // The gateway does not know the leader or its home storage yet. An idle cluster rarely
    // announces them, so wake the cluster. A later `retryIfDue` sends the registration.
    if (leader === undefined || home === undefined) {
      routing.wakeFollowers();
      return;
    }
    // Retries reuse the batch number, so that the outcome of any attempt completes the
    // registration. The surplus sessions expire.
    this.#currentBatchNo ??= this.#beginRegistration(1 + random.below(0x7fff_ffff));
    const batchNo = this.#currentBatchNo;
    this.#sentAtMs = clock.monotonicMs();
    const body = encodePropose({ route: { home, gateway }, batch: this.#encodeBatch(batchNo) });
    const frame = frames.seal(FrameKind.propose, routing.term, body);
    bus
      .request(subjects.consensus(leader, ConsensusOperation.propose), frame, PROPOSE_TIMEOUT_MS)
      .then((answer) => {
        const reply = frames.unwrap(answer, PROPOSE_REPLY)?.body;
        const reason = reply?.kind === 'refused' ? reply.reason : undefined;
        const isDisk = reason === RefusalReason.diskFull || reason === RefusalReason.directoryLost;
        this.leaderRefusal = isDisk ? reason : undefined;
      })
      .catch((error: unknown) => {
        if (!(error instanceof BusError)) this.#options.onFatal(error);
      });
  }

  /**
   * Processes outcomes from a storage. Returns the new session's id if one of them completes the
   * registration in progress. A late outcome of an earlier registration completes nothing, but its
   * session is still claimed.
   */
  receiveOutcomes(batches: readonly BatchOutcomeBytes[]): number | undefined {
    for (const { batchNo, bytes } of batches) {
      if (!this.#recentBatchNos.includes(batchNo)) continue;
      const decided = decodeOutcomes(bytes);
      const outcome = decided.kind === 'applied' ? decided.outcomes[0] : undefined;
      if (outcome?.kind === 'session-registered') {
        this.#claimSession(outcome.session);
        if (batchNo !== this.#currentBatchNo) continue;
        this.#currentBatchNo = undefined;
        this.refusal = undefined;
        this.leaderRefusal = undefined;
        return outcome.session;
      }
      if (batchNo !== this.#currentBatchNo) continue;
      const isLevelTooLow =
        outcome?.kind === 'rejected' && outcome.code === RejectCode.featureLevel;
      if (isLevelTooLow) this.#onRefused(outcome.detail);
    }
    return undefined;
  }

  /**
   * Claims the sessions of this gateway's registrations whose outcomes were lost. A session's
   * `registration` is the number of the batch that registered it.
   */
  claimOwnSessions(sessions: readonly LiveSession[]): void {
    for (const { id, registration } of sessions) {
      if (registration !== undefined && this.#recentBatchNos.includes(registration))
        this.#claimSession(id);
    }
  }

  #claimSession(session: number): void {
    if (this.#claimedSessions.includes(session)) return;
    this.#claimedSessions = [session, ...this.#claimedSessions].slice(0, REMEMBERED_MAX);
  }

  #beginRegistration(batchNo: number): number {
    this.#recentBatchNos = [batchNo, ...this.#recentBatchNos].slice(0, REMEMBERED_MAX);
    this.#hasSentLegacyForm = false;
    return batchNo;
  }

  #onRefused(detail: string): void {
    const { onLevel, knows: supportedLevel } = this.#options;
    this.#currentBatchNo = undefined;
    // A refusal of the legacy form shows only that the cluster is above level 1. `featureLevel()`
    // cannot tell which form was sent, because the level may have risen since.
    const canTryNewerForm = this.#hasSentLegacyForm && supportedLevel !== LEVEL_MIN;
    if (canTryNewerForm) {
      onLevel(LEVEL_MIN + 1);
      this.send();
    } else {
      // This gateway is too old for the cluster.
      this.refusal = detail;
    }
  }

  #encodeBatch(batchNo: number): Uint8Array {
    const writer = new ByteWriter(64);
    // Session 0 marks a batch outside any session.
    beginBatch(writer, { session: 0, batchNo, doneBelow: 0, commands: 1 });
    const { sessionTtlMs: ttlMs, featureLevel, knows: supportedLevel } = this.#options;
    const isLegacyForm = featureLevel() <= LEVEL_MIN;
    this.#hasSentLegacyForm ||= isLegacyForm;
    const levelField = isLegacyForm ? {} : { knows: supportedLevel };
    const command = { kind: 'register-session', ttlMs, ...levelField } as const;
    appendCommand(writer, (into) => encodeCommand(into, command));
    return writer.finish();
  }
}
