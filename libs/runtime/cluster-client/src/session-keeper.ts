/**
 * Keeps a gateway in a session: registers one, decides when it needs a keep-alive, and replaces it
 * when it is lost. The writer sends the keep-alives, because they are batches like any other.
 */
import type { BatchOutcomeBytes, LiveSession, RefusalReason } from '@kvstore/contract';
import { Registration, type RegistrationOptions } from './registration.ts';
import { Session } from './session.ts';

/** An unused session is certain to survive for this fraction of its TTL, even if log time runs 10% fast. */
const SESSION_SAFE_FRACTION = 0.8;

export class SessionKeeper {
  readonly #options: RegistrationOptions;
  readonly #registration: Registration;
  #current: Session | undefined;
  /**
   * When the session was last used, by a proposal or its registration, on the monotonic clock
   * (`atMs`) and on the wall clock. Both are needed, because the monotonic clock stands still while
   * a machine sleeps.
   */
  #lastUsed = { atMs: 0, wallMs: 0 };
  /**
   * Set when a new term has begun. The session could not be renewed while there was no leader, and
   * the new leader guarantees it only a few more seconds of life.
   */
  isKeepAliveDue = false;

  constructor(options: RegistrationOptions) {
    this.#options = options;
    this.#registration = new Registration(options);
  }

  get current(): Session | undefined {
    return this.#current;
  }

  get ttlMs(): number {
    return this.#options.sessionTtlMs;
  }

  /** Other sessions that this process has registered. */
  get formerIds(): readonly number[] {
    return this.#registration.sessions.filter((id) => id !== this.#current?.id);
  }

  /** Why the cluster refuses this gateway a session. */
  get refusal(): string | undefined {
    return this.#registration.refusal;
  }

  /** Why the leader has not appended the last registration, if the cause is its disk. */
  get leaderRefusal(): RefusalReason | undefined {
    return this.#registration.leaderRefusal;
  }

  /** Whether the session may have expired, because this process was paused or its machine slept. */
  get mayHaveExpired(): boolean {
    if (this.#current === undefined) return false;
    const { clock } = this.#options;
    const { atMs, wallMs } = this.#lastUsed;
    const unusedMs = Math.max(clock.monotonicMs() - atMs, clock.wallMs() - wallMs);
    return unusedMs > SESSION_SAFE_FRACTION * this.ttlMs;
  }

  needsKeepAlive(nowMs: number): boolean {
    return this.isKeepAliveDue || nowMs - this.#lastUsed.atMs > this.ttlMs / 3;
  }

  recordUse(): void {
    const { clock } = this.#options;
    this.#lastUsed = { atMs: clock.monotonicMs(), wallMs: clock.wallMs() };
  }

  onNewTerm(): void {
    if (this.#current === undefined) this.#registration.send();
    this.isKeepAliveDue = true;
  }

  /** Drops the session, and registers another. */
  replace(): void {
    this.#current = undefined;
    this.#registration.restart();
  }

  retryRegistration(): void {
    this.#registration.retryIfDue();
  }

  /** Processes the outcomes of registrations, and returns whether a new session has begun. */
  receiveOutcomes(batches: readonly BatchOutcomeBytes[]): boolean {
    const id = this.#registration.receiveOutcomes(batches);
    if (id === undefined) return false;
    this.#current = new Session(id);
    this.isKeepAliveDue = false;
    this.recordUse();
    return true;
  }

  /** Adds to `formerIds` the live sessions that this process registered without an outcome. */
  claimOwnSessions(sessions: readonly LiveSession[]): void {
    this.#registration.claimOwnSessions(sessions);
  }
}
