/**
 * Keeps the store's mark, which says that it needs credentials, and reports a closed gateway.
 *
 * A gateway with credentials sets the mark whenever it is missing. One with `open_access` removes it
 * once after its start, so two such gateways do not overwrite each other for ever.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { StartError } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { Backoff, crash } from '@kvstore/std';
import type { Access } from '../access.ts';
import type { Closure, ProtectionSettings } from './closure.ts';

/** A standby refuses the mark until it is promoted, so the pauses grow long. */
const WRITE_BACKOFF = { pauseMsMin: 100, pauseMsMax: 60_000 };
/** A closed gateway gets no requests that would tell it of new users, or of a removed mark. */
const REFRESH_WHILE_CLOSED_MS = 1_000;

export class ProtectionMonitor {
  readonly #settings: ProtectionSettings;
  readonly #access: Access;
  readonly #log: EventLog;
  #firstCheck: Promise<void> | undefined;
  #hasChecked = false;
  #isWriting = false;
  #reported: Closure | undefined;
  #refreshTimer: NodeJS.Timeout | undefined;

  constructor(settings: ProtectionSettings, access: Access, log: EventLog) {
    this.#settings = settings;
    this.#access = access;
    this.#log = log;
  }

  /** A gateway is ready only once it knows whether it is closed, and has tried to write the mark. */
  get notReadyReason(): string | undefined {
    return this.#hasChecked ? undefined : 'the access rules are not loaded yet';
  }

  /** Call it after `Access.attachClient`. */
  start(): void {
    this.#firstCheck = this.#checkFirst().catch(crash);
  }

  stop(): void {
    clearTimeout(this.#refreshTimer);
  }

  /** Resolves once the gateway is known to serve. Rejects with `StartError` if it is closed. */
  async expectServing(): Promise<void> {
    await this.#firstCheck;
    const { closure } = this.#access;
    if (closure !== undefined) throw new StartError('CONFIGURATION', closure.cause, closure.remedy);
  }

  async #checkFirst(): Promise<void> {
    const { hasCredentials, hasOpenAccess } = this.#settings;
    await this.#access.waitUntilRulesKnown();
    await this.#access.waitForInitialRules();
    if (hasCredentials || hasOpenAccess) await this.#startWriting(hasCredentials);
    if (hasOpenAccess) this.#warnOfOpenAccess();
    this.#hasChecked = true;
    this.#access.onChange(() => {
      if (hasCredentials) this.#startWriting(true).catch(crash);
      this.#report();
    });
    this.#report();
  }

  /** Resolves after the first attempt. Further attempts run in the background. */
  async #startWriting(isMarked: boolean): Promise<void> {
    if (this.#isWriting) return;
    this.#isWriting = true;
    const isDone = await this.#tryWrite(isMarked);
    this.#retry(isMarked, isDone).catch(crash);
  }

  async #retry(isMarked: boolean, wasDone: boolean): Promise<void> {
    const backoff = new Backoff(WRITE_BACKOFF);
    let isDone = wasDone;
    while (!isDone && !this.#access.isStopped) {
      await pause(backoff.nextMs(), undefined, { ref: false });
      isDone = await this.#tryWrite(isMarked);
    }
    this.#isWriting = false;
  }

  async #tryWrite(isMarked: boolean): Promise<boolean> {
    const isAsWanted = () =>
      this.#access.rules.isUnreadable || this.#access.rules.needsCredentials === isMarked;
    if (isAsWanted()) return true;
    if (!(await this.#access.writeMark(isMarked))) return isAsWanted();
    if (isMarked) this.#log.event('info', 'the store needs credentials from now on', {});
    return isAsWanted() || !isMarked;
  }

  #warnOfOpenAccess(): void {
    const message = this.#access.rules.hasUsers
      ? 'open_access does not open a store that has users: delete them with `kvstore user delete`'
      : 'open_access lets everybody in: later starts do not need the option';
    this.#log.event('warn', message, {});
  }

  #report(): void {
    const { closure, isStopped } = this.#access;
    if (isStopped) return;
    if (closure !== undefined && closure.cause !== this.#reported?.cause)
      this.#log.event('error', `not serving: ${closure.cause}`, { remedy: closure.remedy });
    if (closure === undefined && this.#reported !== undefined)
      this.#log.event('info', 'the gateway serves again', {});
    this.#reported = closure;
    clearTimeout(this.#refreshTimer);
    if (closure === undefined) return;
    const refresh = () => this.#access.refreshFromReplica().then(() => this.#report());
    this.#refreshTimer = setTimeout(() => void refresh().catch(crash), REFRESH_WHILE_CLOSED_MS);
    this.#refreshTimer.unref();
  }
}
