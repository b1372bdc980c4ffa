/**
 * A store for the HTTP sessions of Express and Fastify:
 *
 *   session({ store: sessionStore('http://127.0.0.1:8080', { Store: session.Store }) })
 *
 * Destroying a session deletes its key and leaves a tombstone key, so that a request still in
 * flight cannot recreate the session. A session is therefore normally saved in a transaction that
 * checks the tombstone. Extending a session changes only its time to live.
 */
import { undefinedIfNotFound } from '../calls/single-keys.ts';
import type { OperationName, RequestOf } from '../http/operation-call.ts';
import { putOperation } from '../keys/atomic.ts';
import { contextOf, KvClient } from '../kv-client.ts';
import {
  checkBoolean,
  checkFunction,
  checkName,
  checkObject,
  checkOptions,
  checkText,
  invalid,
} from '../model/checks.ts';
import { ConflictBackoff, isLostRace } from '../model/conflicts.ts';
import { checkDuration, type Duration, millisecondsOf } from '../model/duration.ts';
import type { Entry } from '../model/entry.ts';
import { isStoreFull } from '../model/errors.ts';
import { toJson } from '../model/json.ts';
import { callOptionsOf } from '../model/options.ts';
import { partlyDoneError } from '../model/partial-writes.ts';
import { setTimeout } from '../runtime/clock.ts';
import { sleep } from '../runtime/timer.ts';
import { ADAPTER_RULES, type AdapterCallOptions, adapterClient } from './common/adapter-client.ts';

export interface SessionStoreOptions<Store> extends AdapterCallOptions {
  /**
   * The `Store` class of `express-session`, which has methods that Express needs. Fastify does not
   * need it.
   */
  readonly Store?: abstract new () => Store;
  /** The KVStore namespace. Default: `sessions`. */
  readonly namespace?: string;
  /** The keys begin with this, as a user with a key prefix needs. Default: none. */
  readonly prefix?: string;
  /**
   * The time to live of sessions whose cookie has no expiry. Default: one day. 0 means no expiry.
   */
  readonly ttl?: Duration;
  /** If true, a request that does not change its session does not extend it. */
  readonly disableTouch?: boolean;
}

export interface Session {
  readonly cookie: {
    readonly expires?: Date | string | null | undefined;
    readonly originalMaxAge?: number | null | undefined;
  };
}

export interface SessionMethods {
  get(id: string, done: (error: unknown, session?: unknown) => void): void;
  set(id: string, session: Session, done?: (error?: unknown) => void): void;
  touch(id: string, session: Session, done?: (error?: unknown) => void): void;
  destroy(id: string, done?: (error?: unknown) => void): void;
  /** Reads all sessions, each with its `id`. */
  all(done: (error: unknown, sessions?: (Session & { readonly id: string })[]) => void): void;
  length(done: (error: unknown, length?: number) => void): void;
  /** Destroys all sessions. */
  clear(done?: (error?: unknown) => void): void;
}

/** The method by which Express turns a stored session into that of a request. */
interface ExpressStore {
  createSession(request: unknown, stored: Session): Session;
}

/** The maximum size of a value in a transaction. */
const TRANSACTION_VALUE_BYTES_MAX = 320 * 1_024;
/** How long the tombstone of a destroyed session is kept. No request lasts longer. */
const TOMBSTONE_TTL = '1h';
/** In a check, the revision of a key that does not exist. */
const ABSENT = 0;
const SESSIONS_PER_TRANSACTION = 100;
/** Express computes `originalMaxAge` from the clock again in each request, so it drifts. */
const MAX_AGE_DRIFT_MS = 1_000;

/** Creates a session store from the addresses of one or more gateways, or from a client. */
export function sessionStore<Store = object>(
  addressesOrClient: string | readonly string[] | KvClient,
  options: SessionStoreOptions<Store> = {},
): Store & SessionMethods {
  checkOptions(options, {
    ...ADAPTER_RULES,
    Store: checkFunction,
    prefix: checkText,
    ttl: checkDuration,
    disableTouch: checkBoolean,
  });
  const { Store = Object, namespace, ttl: defaultTtl = '1d', disableTouch = false } = options;
  const client =
    addressesOrClient instanceof KvClient ? addressesOrClient : new KvClient(addressesOrClient);
  const kv = adapterClient(client, namespace, 'sessions');
  const call = callOptionsOf(options);
  const { prefix = '' } = options;
  const sessionPrefix = `${prefix}session/`;
  const sessionKeyOf = (id: string): string => {
    checkName(id, 'the session id');
    return sessionPrefix + id;
  };
  /** The tombstone key, which exists after a session was destroyed. */
  const tombstoneKeyOf = (id: string): string => `${prefix}ended/${id}`;
  /** Of the waiting calls of parallel requests, only the last save and the last extension are sent. */
  const callReplaceable = <Name extends OperationName>(
    name: Name,
    key: string,
    request: RequestOf<Name>,
  ) =>
    contextOf(kv).callReplaceable(name, request, call, {
      key,
      scope: 'session',
      passesReads: true,
    });
  // Only Express needs the option `Store`.
  const isExpress = Store !== Object;
  /** The cookie that each request's session had when it was read or saved. */
  const storedCookies = new WeakMap<Session, CookieSettings>();

  /**
   * Returns the session's time to live in seconds: 0 for no expiry, or undefined if its cookie has
   * expired.
   */
  const ttlSecondsOf = (session: Session): number | undefined => {
    checkObject(session?.cookie, 'the cookie of a session');
    const { expires } = session.cookie;
    if (!expires) return Math.ceil(millisecondsOf(defaultTtl) / 1_000);
    const ms = new Date(expires).getTime() - Date.now();
    if (Number.isNaN(ms)) throw invalid('cookie.expires of the session is not a date');
    return ms > 0 ? Math.ceil(ms / 1_000) : undefined;
  };
  /**
   * Writes a session that is too large for a transaction. That takes a put, which can check only
   * its own key, and not the tombstone. But destroying a session also deletes its key. So the put
   * requires the key to be unchanged since the tombstone was found absent. If another request has
   * changed or destroyed the session meanwhile, the loop starts again.
   */
  const writeLarge = async (id: string, session: Session, ttl: number): Promise<void> => {
    const sessionKey = sessionKeyOf(id);
    const backoff = new ConflictBackoff();
    for (let attempt = 1; ; attempt++) {
      if (attempt > 1) await sleep(backoff.nextMs());
      const existing = await kv.get(sessionKey, { ...call, omitLarge: true });
      if ((await kv.get(tombstoneKeyOf(id), call)) !== undefined) return;
      let ifRevision = existing?.revision;
      if (ifRevision === undefined) {
        // A new session has no key that a destroy could delete, so create a small stub first.
        const ifBothAbsent = kv
          .atomic()
          .check(
            { key: tombstoneKeyOf(id), revision: ABSENT },
            { key: sessionKey, revision: ABSENT },
          );
        const created = await ifBothAbsent
          .set(sessionKey, { cookie: session.cookie }, { ttl })
          .commit(call);
        if (!created.ok) continue;
        ifRevision = created.revision;
      }
      try {
        await kv.put(sessionKey, session, { ...call, ttl, ifRevision });
        return;
      } catch (thrown) {
        if (isLostRace(thrown)) continue;
        throw existing
          ? thrown
          : partlyDoneError(thrown, 'The session was created with only its cookie');
      }
    }
  };
  const destroy = async (...ids: readonly string[]): Promise<unknown> => {
    const change = kv.atomic();
    for (const id of ids)
      change.delete(sessionKeyOf(id)).set(tombstoneKeyOf(id), '', { ttl: TOMBSTONE_TTL });
    try {
      return await change.commit(call);
    } catch (thrown) {
      if (!isStoreFull(thrown)) throw thrown;
      // A full store has room for a tombstone only in place of a session, so one may not exist.
      return Promise.all(ids.map((id) => kv.delete(sessionKeyOf(id), call)));
    }
  };
  const destroyAll = async (): Promise<void> => {
    const ids: string[] = [];
    let destroyed = 0;
    try {
      for await (const key of kv.keys(sessionPrefix, call)) {
        ids.push(key.slice(sessionPrefix.length));
        if (ids.length < SESSIONS_PER_TRANSACTION) continue;
        await destroy(...ids.splice(0));
        destroyed += SESSIONS_PER_TRANSACTION;
      }
      if (ids.length > 0) await destroy(...ids);
    } catch (thrown) {
      throw destroyed === 0
        ? thrown
        : partlyDoneError(thrown, `${destroyed} sessions were destroyed`);
    }
  };

  const sessionOf = ({ value: session, expiresAt }: Entry<Session>): Session => {
    // Express extends a session with `touch`, which does not update the stored cookie. So take the
    // cookie's expiry from the key. Fastify needs no such correction.
    if (!isExpress || !session?.cookie?.expires || expiresAt === undefined) return session;
    return { ...session, cookie: { ...session.cookie, expires: expiresAt.toISOString() } };
  };
  const read = async (id: string): Promise<Session | undefined> => {
    const entry = await kv.get<Session>(sessionKeyOf(id), call);
    return entry && sessionOf(entry);
  };
  const readAll = async () => {
    const sessions = [];
    for await (const entry of kv.list<Session>(sessionPrefix, call))
      sessions.push({ ...sessionOf(entry), id: entry.key.slice(sessionPrefix.length) });
    return sessions;
  };
  const write = async (id: string, session: Session): Promise<unknown> => {
    const sessionKey = sessionKeyOf(id);
    const ttl = ttlSecondsOf(session);
    if (isExpress) storedCookies.set(session, cookieSettingsOf(session));
    if (ttl === undefined) {
      // Without a positive maximum age, the application has expired the cookie on purpose.
      const hasPositiveMaxAge = Number(session.cookie.originalMaxAge) > 0;
      if (!hasPositiveMaxAge) return destroy(id);
      // The cookie has expired during this request, but other requests may have extended the
      // session. Save the session only if its key still exists, and keep its time to live.
      return kv
        .put(sessionKey, session, { ...call, ttl: 'keep', ifExists: true })
        .catch((thrown: unknown) => {
          if (!isLostRace(thrown)) throw thrown;
        });
    }
    // Divide by 3, because a UTF-16 code unit can take three bytes in UTF-8.
    if ((toJson(session) ?? '').length > TRANSACTION_VALUE_BYTES_MAX / 3)
      return writeLarge(id, session, ttl);
    const compare = [{ key: tombstoneKeyOf(id), target: 'mod_revision', number: ABSENT }] as const;
    const success = [putOperation(sessionKey, session, { ttl })];
    return callReplaceable('Transaction', sessionKey, { compare, success });
  };
  const extend = async (id: string, session: Session): Promise<unknown> => {
    const key = sessionKeyOf(id);
    const ttl = ttlSecondsOf(session);
    if (ttl === undefined) return destroy(id);
    // Express does not save a session of which only the cookie has changed.
    const before = storedCookies.get(session);
    if (before !== undefined && areDifferent(before, cookieSettingsOf(session))) {
      const { cookie } = session;
      return kv.update<Session>(key, (stored) => stored && { ...stored, cookie }, { ...call, ttl });
    }
    if (disableTouch) return undefined;
    return undefinedIfNotFound(callReplaceable('SetTtl', key, { key, ttl_seconds: ttl }));
  };

  class SessionStore
    extends (Store as unknown as new () => ExpressStore)
    implements SessionMethods
  {
    override createSession(request: unknown, stored: Session): Session {
      const session = super.createSession(request, stored);
      storedCookies.set(session, cookieSettingsOf(session));
      return session;
    }

    get(id: string, done: (error: unknown, session?: unknown) => void): void {
      runWithCallback(() => read(id), done);
    }

    set(id: string, session: Session, done?: (error?: unknown) => void): void {
      runWithCallback(() => write(id, session), done);
    }

    touch(id: string, session: Session, done?: (error?: unknown) => void): void {
      runWithCallback(() => extend(id, session).catch(ignoreFullStore), done);
    }

    destroy(id: string, done?: (error?: unknown) => void): void {
      runWithCallback(() => destroy(id), done);
    }

    all(done: Parameters<SessionMethods['all']>[0]): void {
      runWithCallback(readAll, done);
    }

    length(done: (error: unknown, length?: number) => void): void {
      runWithCallback(() => kv.count(sessionPrefix, call), done);
    }

    clear(done?: (error?: unknown) => void): void {
      runWithCallback(destroyAll, done);
    }
  }
  return new SessionStore() as SessionMethods as Store & SessionMethods;
}

interface CookieSettings {
  /** 0 for a cookie that ends with the browser's session. */
  readonly maxAgeMs: number;
  readonly attributes: string;
}

function cookieSettingsOf({ cookie }: Session): CookieSettings {
  const {
    expires: _,
    originalMaxAge,
    ...attributes
  } = JSON.parse(JSON.stringify(cookie)) as Session['cookie'];
  return { maxAgeMs: originalMaxAge ?? 0, attributes: JSON.stringify(attributes) };
}

function areDifferent(a: CookieSettings, b: CookieSettings): boolean {
  return a.attributes !== b.attributes || Math.abs(a.maxAgeMs - b.maxAgeMs) >= MAX_AGE_DRIFT_MS;
}

/** A page that changes no session must not fail because the session cannot be extended. */
function ignoreFullStore(thrown: unknown): void {
  if (!isStoreFull(thrown)) throw thrown;
}

function runWithCallback<Result>(
  operation: () => Promise<Result>,
  done: (error: unknown, result?: Result) => void = () => undefined,
): void {
  // Call `done` from a timer, so that its exceptions do not count as failures of this call.
  new Promise<Result>((resolve) => resolve(operation())).then(
    (result) => setTimeout(done, 0, null, result),
    (error: unknown) => setTimeout(done, 0, error),
  );
}
