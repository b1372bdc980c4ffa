/**
 * Logs in to Vault with an AppRole, without triggering a lockout. An AppRole is a login for
 * machines: the role id is like a user name, and the secret id like a password that may expire.
 * By default, five failed logins with less than 15 minutes between them lock the role for 15
 * minutes, even for valid secret ids. Vault adds up the failures of all nodes.
 *
 * The nodes cannot coordinate their logins, because they first need Vault to decrypt their
 * encryption keys. So each node records expired and refused secret ids in a local file, the
 * `SecretIdNote`. A refusal comes from a login. The expiry comes from a separate lookup, which
 * needs the token of a successful login.
 *
 * Invariants, for all processes that share a `SecretIdNote`
 *   1. A secret id that Vault has shown to be expired or gone is never sent.
 *   2. A secret id that was refused once is not sent again for an hour. That pause doubles up to a
 *      day.
 */
import { backoffMs, type Clock } from '@kvstore/std';
import { fieldOf, type JsonAnswer } from './request-json.ts';
import { SecretIdNote } from './secret-id-note.ts';
import { successBodyOf, reasonOf } from './vault-answer.ts';

export interface AppRoleSettings {
  readonly address: string;
  readonly namespace?: string | undefined;
  readonly timeoutMs: number;
  /** Where the AppRole method is mounted; by default `approle`. */
  readonly approleMount?: string | undefined;
  /** The file of the `SecretIdNote`. */
  readonly notePath?: string | undefined;
  /**
   * Reads the secret id from its file. Called each time the id is needed, so that an agent can
   * replace that file.
   */
  readonly readSecret: () => string | Promise<string>;
  readonly clock: Clock;
}

type Send = (path: string, body: object, token?: string) => Promise<JsonAnswer>;

const REFUSED_RETRY = { pauseMsMin: 3_600_000, pauseMsMax: 24 * 3_600_000 };
/**
 * The pause before retrying a locked role. It can be short, because such a login does not prolong
 * the lockout.
 */
const LOCKED_PAUSE_MS = 30_000;
/**
 * A secret id counts as expired this much early, because Vault's `Date` header has only whole
 * seconds, and a login takes time to arrive.
 */
const EXPIRY_MARGIN_MS = 2_000;
const REPLACE_ADVICE = 'put a valid secret id into secret_id_file';

export class AppRole {
  readonly #roleId: string;
  readonly #settings: AppRoleSettings;
  readonly #send: Send;
  readonly #mount: string;
  readonly #note: SecretIdNote;
  /**
   * Set when Vault seems to have locked the role. Logins with `secretId` fail with `error` until
   * `untilMs`.
   */
  #lockout:
    { readonly secretId: string; readonly untilMs: number; readonly error: Error } | undefined;
  /**
   * The role name for secret id lookups. Undefined before the first login, and after Vault has
   * denied a lookup.
   */
  #roleNameForLookups: string | undefined;

  constructor(roleId: string, settings: AppRoleSettings, send: Send) {
    const { address, namespace, approleMount = 'approle', notePath } = settings;
    this.#roleId = roleId;
    this.#settings = settings;
    this.#send = send;
    this.#mount = `auth/${approleMount}`;
    this.#note = new SecretIdNote(notePath, [address, namespace, approleMount, roleId].join('\n'));
  }

  /** Resolves with Vault's answer. Rejects with an `Error` whose message is for operators. */
  async logIn(): Promise<unknown> {
    const secretId = await this.#settings.readSecret();
    this.#throwIfUnusable(secretId);
    const answer = await this.#note.withLock(this.#settings.timeoutMs, () => {
      // Another process may have been refused meanwhile.
      this.#throwIfUnusable(secretId);
      return this.#sendLogin(secretId);
    });
    const role = fieldOf(answer, 'auth', 'metadata', 'role_name');
    this.#roleNameForLookups = typeof role === 'string' ? role : undefined;
    return answer;
  }

  /** Records when the secret id expires, if the policy of `token` allows the lookup. Never rejects. */
  async lookUpSecretId(token: string): Promise<void> {
    if (this.#roleNameForLookups === undefined) return;
    const { readSecret, clock } = this.#settings;
    const path = `${this.#mount}/role/${encodeURIComponent(this.#roleNameForLookups)}/secret-id/lookup`;
    try {
      const secretId = await readSecret();
      const answer = await this.#send(path, { secret_id: secretId }, token);
      if (answer.status === 403) this.#roleNameForLookups = undefined;
      if (answer.status === 200) {
        this.#note.update(secretId, { validUntilMs: localExpiryMs(answer, clock.wallMs()) });
      }
      // Status 204 means that Vault does not know the secret id. That alone does not make the id
      // unusable, because a role with `bind_secret_id=false` accepts unknown ids. So the id is
      // marked as expired only if an earlier lookup found it, and recorded its expiry.
      const recordedExpiryMs = this.#note.read(secretId).validUntilMs;
      const hasDisappeared = answer.status === 204 && recordedExpiryMs !== undefined;
      if (hasDisappeared && recordedExpiryMs > clock.wallMs()) {
        this.#note.update(secretId, { validUntilMs: clock.wallMs() });
      }
    } catch {
      // The next renewal of the token asks again.
    }
  }

  /**
   * Throws if the secret id must not be sent now: the role seems to be locked, the id has expired,
   * or the pause after its last refusal is not over.
   */
  #throwIfUnusable(secretId: string): void {
    const { clock } = this.#settings;
    const lockout = this.#lockout;
    if (lockout?.secretId === secretId && clock.monotonicMs() < lockout.untilMs)
      throw lockout.error;
    const { validUntilMs: untilMs = Infinity, refusal } = this.#note.read(secretId);
    if (clock.wallMs() >= untilMs) {
      const since = new Date(untilMs).toISOString();
      throw this.#loginSkippedError(
        `the secret id has expired or was destroyed, as of ${since}`,
        'is not sent',
      );
    }
    // A refusal that is dated in the future, as after the clock was set back, is ignored.
    if (refusal === undefined || clock.wallMs() < refusal.atMs) return;
    const retryAtMs = refusal.atMs + backoffMs(REFUSED_RETRY, refusal.count - 1);
    if (clock.wallMs() >= retryAtMs) return;
    throw this.#loginSkippedError(
      refusal.reason,
      `is not sent again before ${new Date(retryAtMs).toISOString()}`,
    );
  }

  #loginSkippedError(cause: string, consequence: string): Error {
    const { path } = this.#note;
    const overrideHint = path === undefined ? '' : ` (if it is valid after all, remove ${path})`;
    return new Error(
      `${cause}: ${REPLACE_ADVICE}; this one ${consequence}, because failed logins lock the role${overrideHint}`,
    );
  }

  async #sendLogin(secretId: string): Promise<unknown> {
    const { clock } = this.#settings;
    const path = `${this.#mount}/login`;
    const answer = await this.#send(path, { role_id: this.#roleId, secret_id: secretId });
    const { refusal } = this.#note.read(secretId);
    const reason = `${reasonOf(answer)} at ${path}`;
    // Vault has refused the secret id. Record that, which begins the pause of invariant 2.
    if (answer.status === 400) {
      const count = (refusal?.count ?? 0) + 1;
      this.#note.update(secretId, { refusal: { reason, atMs: clock.wallMs(), count } });
      // This call now throws, with the same message that later attempts get.
      this.#throwIfUnusable(secretId);
    }
    // The role is probably locked. Until `LOCKED_PAUSE_MS` has passed, logins with this secret id
    // fail with the same error, without being sent.
    if (answer.status === 403) {
      const error = new Error(
        `${reason}: check approle_mount, and whether \`vault read sys/locked-users\` shows a lockout after failed logins`,
      );
      this.#lockout = { secretId, untilMs: clock.monotonicMs() + LOCKED_PAUSE_MS, error };
      throw error;
    }
    const body = successBodyOf(answer);
    if (refusal !== undefined) this.#note.update(secretId, { refusal: undefined });
    return body;
  }
}

/**
 * Returns the secret id's expiry on the local clock, which may differ from Vault's. For an id that
 * never expires, Vault reports the year 1, which parses as a negative time.
 */
function localExpiryMs({ body, dateMs }: JsonAnswer, nowMs: number): number {
  const expiresMs = Date.parse(String(fieldOf(body, 'data', 'expiration_time')));
  const hasExpiry = expiresMs > 0;
  if (!hasExpiry) return Number.MAX_SAFE_INTEGER;
  // `dateMs` is Vault's current time, from its `Date` header. So `expiresMs - dateMs` is the id's
  // remaining lifetime.
  return nowMs + expiresMs - (dateMs ?? nowMs) - EXPIRY_MARGIN_MS;
}
