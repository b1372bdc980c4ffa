/**
 * This gateway's copy of the access rules. The gateway does not watch them for changes. Instead,
 * responses from the store carry the revision of the rules, and a response with a newer revision is
 * held back until those rules are loaded (`AccessView`). So no response is released under outdated
 * rules.
 *
 * This class also seeds the store. The rules from the configuration apply while the store is blank,
 * which means that it has never had rules, and are written to such a store.
 *
 * Each gateway thread has its own copy. `loadRevisionOnAllThreads` updates them all at once,
 * without waiting for each thread's next response.
 */
import {
  type AccessView,
  type GetRequest,
  type KvCluster,
  LINEARIZABLE,
} from '@kvstore/cluster-client';
import { type Failure, isFailure } from '@kvstore/contract';
import type { GatewayThread, ThreadChannel } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { Backoff, crash } from '@kvstore/std';
import { DEFAULT_NAMESPACE } from '../kv/kv-input.ts';
import { type AccessDocument, encodeDocument, NO_DOCUMENT } from './access-document.ts';
import { ALL_LOGINS, assignsRoles } from './logins.ts';
import { type Closure, closureOf, type ProtectionSettings } from './protection/closure.ts';
import { NO_RULES, Rules } from './rights/rules.ts';
import { unusedSettingWarnings } from './unused-settings.ts';
import { warningsOfRole, writtenRole } from './rights/written-role.ts';

const EVENTUAL = { consistency: { kind: 'eventual' }, minRevision: undefined } as const;
const REPLICA_PROBE_TIMEOUT_MS = 1_000;
const TIMEOUT_MS = 2_000;
const PAUSE_MS = 100;
/** A standby refuses the initial rules until it is promoted, so the pauses grow long. */
const SEED_BACKOFF = { pauseMsMin: PAUSE_MS, pauseMsMax: 10_000 };
/**
 * A dummy read. Its key is irrelevant: any answer carries the revision of the rules, and so
 * triggers a reload if this copy is stale.
 */
const PROBE: GetRequest = {
  namespace: DEFAULT_NAMESPACE,
  key: Buffer.from('rules'),
  ...LINEARIZABLE,
  atRevision: undefined,
  isForRules: true,
};

type RulesClient = Pick<KvCluster, 'get' | 'query' | 'write'>;

export class Access implements AccessView {
  readonly #log: EventLog;
  readonly #listeners = new Set<() => void>();
  readonly #threadChannel: ThreadChannel<number> | undefined;
  #rules = NO_RULES;
  #isBlank = true;
  #areRulesKnown = false;
  readonly #initialRulesTried = Promise.withResolvers<void>();
  #protection: ProtectionSettings | undefined;
  #closure: Closure | undefined;
  readonly #initialRules: AccessDocument | undefined;
  #client: RulesClient | undefined;
  #wantedRevision = 0;
  #runningCatchUp: Promise<void> | undefined;
  #stopped = false;

  /** `initial` holds the rules from the configuration. */
  constructor(log: EventLog, initial?: AccessDocument, thread?: GatewayThread) {
    this.#log = log;
    this.#threadChannel = thread?.channel<number>('access rules', (revision) =>
      this.waitForRevision(revision),
    );
    this.#initialRules = initial;
    if (initial !== undefined) this.#rules = new Rules(0, encodeDocument(initial));
  }

  get rules(): Rules {
    return this.#rules;
  }

  /** The revision of the rules in use, or 0 until rules have been loaded from the store. */
  get revision(): number {
    return this.#rules.revision;
  }

  /** Why this gateway serves nobody. Undefined if it serves. */
  get closure(): Closure | undefined {
    return this.#closure;
  }

  get protection(): ProtectionSettings | undefined {
    return this.#protection;
  }

  get isStopped(): boolean {
    return this.#stopped;
  }

  /** Call it before the first request. Without it, the gateway is never closed. */
  protect(settings: ProtectionSettings): void {
    this.#protection = settings;
    this.#updateClosure();
  }

  /**
   * Sets the client through which the rules are read. It cannot be a constructor parameter, because
   * the client is built with this object as its `AccessView`. Call it before the client's first
   * request, whose answer waits for the rules.
   */
  readThrough(client: RulesClient): void {
    this.#client = client;
  }

  /** Like `readThrough`, and begins to store the initial rules. */
  attachClient(client: RulesClient): void {
    this.readThrough(client);
    if (this.#initialRules !== undefined) this.#storeInitial().catch(crash);
  }

  /** Resolves once the initial rules are stored or not needed, or the store has refused them. */
  async waitForInitialRules(): Promise<void> {
    if (this.#initialRules !== undefined) await this.#initialRulesTried.promise;
  }

  /**
   * Tries once to set or remove the store's mark, and returns whether that worked. After a
   * concurrent change it loads the new rules, and returns false.
   */
  writeMark(isMarked: boolean): Promise<boolean> {
    const { document } = this.#rules;
    const needs_credentials = isMarked || undefined;
    if (!this.#isBlank) return this.#tryReplace({ ...document, needs_credentials });
    // `document` has the initial rules, which are left to `#storeInitial`.
    return this.#tryReplace({ ...NO_DOCUMENT, needs_credentials, is_blank: true });
  }

  /** Calls `listener` whenever the rules change. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Resolves once rules of at least this revision are loaded, or after `stop`. */
  waitForRevision(revision: number): Promise<void> {
    this.#wantedRevision = Math.max(this.#wantedRevision, revision);
    if (this.revision >= revision) return Promise.resolve();
    this.#runningCatchUp ??= this.#catchUp().finally(() => (this.#runningCatchUp = undefined));
    // Check again: the running catch-up may have ended just before it could see this revision.
    return this.#runningCatchUp.then(() =>
      this.#stopped ? undefined : this.waitForRevision(revision),
    );
  }

  async loadRevisionOnAllThreads(revision: number): Promise<void> {
    await Promise.all([this.waitForRevision(revision), this.#threadChannel?.askOthers(revision)]);
  }

  /**
   * Loads the current rules if this copy is stale. Reading `PROBE` is enough, because the client
   * calls `waitForRevision` before it returns an answer. Requests that read no key need this
   * method.
   */
  async refresh(timeoutMs: number): Promise<Failure | undefined> {
    const answer = await this.#client?.get(PROBE, timeoutMs);
    if (isFailure(answer)) return answer;
    this.#noteRulesKnown();
    return undefined;
  }

  /**
   * Like `refresh`, but asks a single storage, which may lag briefly. For reports, which must work
   * without a majority and must not wake an idle consensus.
   */
  async refreshFromReplica(): Promise<void> {
    const answer = await this.#client?.get({ ...PROBE, ...EVENTUAL }, REPLICA_PROBE_TIMEOUT_MS);
    if (!isFailure(answer)) this.#noteRulesKnown();
  }

  /**
   * Resolves once this gateway knows whether the store has rules. That may mean waiting for the
   * store to become ready.
   */
  async waitUntilRulesKnown(): Promise<void> {
    while (!this.#stopped && (await this.refresh(TIMEOUT_MS)) !== undefined) await pause();
  }

  /**
   * Waits for the store's rules, and warns of access settings that have no effect with them.
   * `logins` describes the configured login methods.
   */
  async warnOfUnusedSettings(logins = ALL_LOGINS): Promise<void> {
    if (this.#initialRules === undefined && !assignsRoles(logins)) return;
    await this.waitUntilRulesKnown();
    const { document, isUnreadable } = this.#rules;
    if (this.#stopped || isUnreadable) return;
    for (const warning of unusedSettingWarnings(
      document,
      this.#initialRules ?? NO_DOCUMENT,
      logins,
    )) {
      this.#log.event('warn', warning, {});
    }
  }

  /** Writes the initial rules, unless the store turns out to have rules. */
  async #storeInitial(): Promise<void> {
    const backoff = new Backoff(SEED_BACKOFF);
    while (this.#isBlank && !this.#stopped) {
      const { revision, document } = this.#rules;
      const wasReachable = this.#areRulesKnown;
      if (await this.#tryReplace(document)) {
        const message = 'initialized the store with the roles and users from the configuration';
        this.#log.event('info', message, {});
        for (const warning of document.roles.map(writtenRole).flatMap(warningsOfRole)) {
          this.#log.event('warn', warning, {});
        }
      } else if (this.revision === revision) {
        if (wasReachable) this.#initialRulesTried.resolve();
        await pause(wasReachable ? backoff.nextMs() : PAUSE_MS);
      }
    }
    this.#initialRulesTried.resolve();
  }

  /**
   * Replaces the rules that this copy has, and loads the result. If the store has newer ones, it
   * rejects the write, and those are loaded.
   */
  async #tryReplace(document: AccessDocument): Promise<boolean> {
    const command = {
      kind: 'set-access',
      namespace: DEFAULT_NAMESPACE,
      principal: 'configuration',
      idempotencyKey: undefined,
      replaces: this.revision,
      document: encodeDocument(document),
    } as const;
    const written = await this.#client?.write(command, TIMEOUT_MS, this.revision);
    if (written?.kind !== 'decided') return false;
    const { outcome } = written;
    if (outcome.kind === 'access-set') await this.loadRevisionOnAllThreads(outcome.access);
    // The rejection of a stale write has the current revision of the rules in place of a version.
    else if (outcome.kind === 'rejected') await this.waitForRevision(outcome.actualVersion);
    return outcome.kind === 'access-set';
  }

  /**
   * Reads the rules until they reach `#wantedRevision`, which later callers may raise meanwhile.
   * Tries an eventual read first, because that works without a majority.
   */
  async #catchUp(): Promise<void> {
    while (this.revision < this.#wantedRevision && !this.#stopped) {
      for (const consistency of [EVENTUAL, LINEARIZABLE]) {
        if (this.revision >= this.#wantedRevision) break;
        const answer = await this.#client?.query({ kind: 'access' }, consistency, TIMEOUT_MS);
        if (answer?.kind === 'answered') this.#install(answer.result);
      }
      if (this.revision < this.#wantedRevision) await pause();
    }
  }

  #install({
    revision,
    document,
  }: {
    readonly revision: number;
    readonly document: Uint8Array;
  }): void {
    if (revision <= this.revision) return;
    const stored = new Rules(revision, document);
    const { is_blank: isBlank = false, needs_credentials } = stored.document;
    const initial = isBlank ? this.#initialRules : undefined;
    this.#isBlank = isBlank;
    this.#rules = initial
      ? new Rules(revision, encodeDocument({ ...initial, needs_credentials }))
      : stored;
    this.#areRulesKnown = true;
    this.#updateClosure();
    if (this.#rules.isUnreadable) {
      const remedy =
        'upgrade this gateway; until then only the token in auth_token_file is accepted';
      this.#log.event('error', 'the access rules were written by a newer version', { remedy });
    }
    for (const listener of this.#listeners) listener();
  }

  #noteRulesKnown(): void {
    if (this.#areRulesKnown) return;
    this.#areRulesKnown = true;
    this.#updateClosure();
  }

  #updateClosure(): void {
    this.#closure =
      this.#protection && closureOf(this.#protection, this.#rules, this.#areRulesKnown);
  }
}

function pause(ms = PAUSE_MS): Promise<void> {
  return new Promise((resolve) => void setTimeout(resolve, ms).unref());
}
