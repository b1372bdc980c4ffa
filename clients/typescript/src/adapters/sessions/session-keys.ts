/**
 * Reads and writes sessions. `session/ID` holds a session, and the tombstone `ended/ID` says for an
 * hour that it was destroyed.
 *
 * Invariants
 *   1. a session that was loaded or saved is written again only while its key exists
 *   2. no session is created while it has a tombstone
 *   3. a session that replaces another is created only while the tombstone is the one that
 *      `retire` wrote, so destroying the old id also ends a successor that is not saved yet
 */
import { undefinedIfNotFound } from '../../calls/single-keys.ts';
import type { Compare } from '../../gen/operations.ts';
import type { OperationName, RequestOf } from '../../http/operation-call.ts';
import { putOperation } from '../../keys/atomic.ts';
import { contextOf, type KvClient } from '../../kv-client.ts';
import { checkName } from '../../model/checks.ts';
import { isLostRace } from '../../model/conflicts.ts';
import { isStoreFull, KvError } from '../../model/errors.ts';
import { toJson } from '../../model/json.ts';
import type { CallOptions } from '../../model/options.ts';
import { partlyDoneError } from '../../model/partial-writes.ts';
import {
  areSame,
  type Content,
  contentOf,
  expiryOf,
  fitsLifetime,
  haveSameCookie,
  type Lifetime,
  lifetimeOf,
  type Session,
  sessionOf,
} from './session.ts';

export interface SessionSettings {
  readonly prefix: string;
  readonly defaultTtlMs: number;
  readonly disableTouch: boolean;
  /** Gets the JSON of a session that is about to be regenerated. */
  readonly beforeRegenerating: (id: string, json: string) => Promise<void>;
}

/** When a successor is saved: under the condition from `retire`, or never if regenerating has failed. */
type Succession = Compare | 'never';

/** A session as its request has last read or written it. */
interface Known {
  readonly id: string;
  readonly content: Content;
  /** 0 until the write has succeeded, so that the next one is not skipped. */
  expiresAt: number;
}

interface FastifySession extends Session {
  /** The generation changes when the session is regenerated. Its key stays the same. */
  readonly __fastifySessionMetadata?: { readonly generation?: string };
}

/** The maximum size of a value in a transaction. */
const TRANSACTION_VALUE_BYTES_MAX = 320 * 1_024;
/** How long the tombstone of a destroyed session is kept. No request lasts longer. */
export const TOMBSTONE_TTL = '1h';
/** In a comparison, the revision of a key that does not exist. */
const ABSENT = 0;
const SESSIONS_PER_TRANSACTION = 100;
const UPDATE_ATTEMPTS_MAX = 10;

export class SessionKeys {
  readonly sessionPrefix: string;
  readonly #kv: KvClient;
  readonly #settings: SessionSettings;
  readonly #known = new WeakMap<Session, Known>();
  readonly #successors = new WeakMap<Session, Succession>();

  constructor(kv: KvClient, settings: SessionSettings) {
    this.sessionPrefix = `${settings.prefix}session/`;
    this.#kv = kv;
    this.#settings = settings;
  }

  keyOf(id: string): string {
    checkName(id, 'the session id');
    return this.sessionPrefix + id;
  }

  idOf(key: string): string {
    return key.slice(this.sessionPrefix.length);
  }

  async read(id: string, call: CallOptions): Promise<Session | undefined> {
    const entry = await this.#kv.get<Session>(this.keyOf(id), call);
    const session = entry && sessionOf(entry);
    if (entry && session?.cookie)
      this.#known.set(session, { id, content: contentOf(session), expiresAt: expiryOf(entry) });
    return session;
  }

  /** Gives the conditions for saving `original` to the object that the library has put in its place. */
  adopt(copy: Session, original: Session): void {
    const known = this.#known.get(original);
    const succession = this.#successors.get(original);
    if (known !== undefined) this.#known.set(copy, known);
    if (succession !== undefined) this.#successors.set(copy, succession);
  }

  /** The JSON of a session as it was last read or written, without the cookie. */
  storedDataOf(id: string, session: Session): string | undefined {
    return this.#knownAs(id, session)?.content.data;
  }

  async save(id: string, session: Session, call: CallOptions): Promise<unknown> {
    const lifetime = lifetimeOf(session, this.#settings.defaultTtlMs);
    if (lifetime === undefined) {
      if (isEndedOnPurpose(session)) return this.destroy([id], call);
      // The cookie has expired during this request, but other requests may have extended the session.
      return this.#overwrite(id, session, 'keep', call);
    }
    const before = this.#knownAs(id, session);
    const known = { id, content: contentOf(session), expiresAt: 0 };
    if (before && before.expiresAt > 0 && areSame(before.content, known.content))
      return this.#extend(id, lifetime, before, call);
    if (before) this.#known.set(session, known);
    const condition: Compare = before
      ? { key: this.keyOf(id), target: 'exists', number: 1 }
      : { key: this.#tombstoneKeyOf(id), target: 'mod_revision', number: ABSENT };
    const succession = before ? undefined : this.#successors.get(session);
    if (succession === 'never') return undefined;
    const compare = succession ? [condition, succession] : [condition];
    if (!(await this.#write(id, session, lifetime.ttl, compare, call))) return undefined;
    known.expiresAt = lifetime.expiresAt;
    if (!before) this.#known.set(session, known);
    return undefined;
  }

  async touch(id: string, session: Session, call: CallOptions): Promise<unknown> {
    const lifetime = lifetimeOf(session, this.#settings.defaultTtlMs);
    if (lifetime === undefined) return isEndedOnPurpose(session) && this.destroy([id], call);
    const known = this.#knownAs(id, session);
    // Express does not save a session of which only the cookie has changed.
    if (known && !haveSameCookie(known.content, contentOf(session))) {
      const withCookie = (stored: Session) => ({ ...stored, cookie: session.cookie });
      return this.#update(id, withCookie, lifetime.ttl, call).catch(ignoreFullStore);
    }
    return this.#settings.disableTouch ? undefined : this.#extend(id, lifetime, known, call);
  }

  /** `compareAndSet` of Fastify, which does not tell which result of `read` a session was made from. */
  async saveGeneration(
    id: string,
    generation: string,
    session: Session,
    call: CallOptions,
  ): Promise<unknown> {
    const lifetime = lifetimeOf(session, this.#settings.defaultTtlMs);
    const replace = (stored: Session): Session => {
      if (generationOf(id, stored) !== generation) throw endedError();
      return session;
    };
    const entry = await this.#kv.get<Session>(this.keyOf(id), call);
    if (entry === undefined) throw endedError();
    const isUnchanged = areSame(contentOf(entry.value), contentOf(replace(entry.value)));
    if (lifetime === undefined && isEndedOnPurpose(session)) return this.destroy([id], call);
    if (isUnchanged && (!lifetime || fitsLifetime(expiryOf(entry), lifetime))) return undefined;
    if (generationOf(id, session) !== generation)
      await this.#settings.beforeRegenerating(id, entry.text());
    try {
      if (await this.#update(id, replace, lifetime?.ttl ?? 'keep', call)) return undefined;
    } catch (thrown) {
      if (isUnchanged) return ignoreFullStore(thrown);
      throw thrown;
    }
    throw endedError();
  }

  /** Destroys a session that is to be replaced, and returns the condition for saving its successor. */
  async retire(id: string, session: Session, call: CallOptions): Promise<Compare> {
    await this.#settings.beforeRegenerating(id, this.storedDataOf(id, session) ?? '');
    const [key, tombstone] = [this.keyOf(id), this.#tombstoneKeyOf(id)];
    const request = {
      compare: [{ key, target: 'exists', number: 1 }],
      success: [{ type: 'delete', key }, putOperation(tombstone, '', { ttl: TOMBSTONE_TTL })],
    } as const;
    const { succeeded, revision = ABSENT } = await this.#kv.call('Transaction', request, call);
    if (succeeded !== true) throw endedError();
    return { key: tombstone, target: 'mod_revision', number: revision };
  }

  addSuccessor(successor: Session, condition: Succession): void {
    this.#successors.set(successor, condition);
  }

  /** Destroys sessions in one transaction, and returns whether all of them existed. */
  async destroy(ids: readonly string[], call: CallOptions): Promise<boolean> {
    const change = this.#kv.atomic();
    for (const id of ids)
      change.delete(this.keyOf(id)).set(this.#tombstoneKeyOf(id), '', { ttl: TOMBSTONE_TTL });
    try {
      const committed = await change.commit(call);
      return committed.ok && committed.results.every(({ existed }) => existed !== false);
    } catch (thrown) {
      if (!isStoreFull(thrown)) throw thrown;
      // A full store has room for a tombstone only in place of a session, so one may not exist.
      const deletes = ids.map((id) => this.#kv.delete(this.keyOf(id), call));
      return (await Promise.all(deletes)).every(Boolean);
    }
  }

  /** Like `destroy`, for the keys of any number of sessions. */
  async destroyKeys(
    keys: Iterable<string> | AsyncIterable<string>,
    call: CallOptions,
  ): Promise<boolean> {
    const ids: string[] = [];
    let destroyed = 0;
    let didAllExist = true;
    const flush = async (): Promise<void> => {
      if (!(await this.destroy(ids, call))) didAllExist = false;
      destroyed += ids.splice(0).length;
    };
    try {
      for await (const key of keys) {
        ids.push(this.idOf(key));
        if (ids.length === SESSIONS_PER_TRANSACTION) await flush();
      }
      if (ids.length > 0) await flush();
      return didAllExist;
    } catch (thrown) {
      throw destroyed === 0
        ? thrown
        : partlyDoneError(thrown, `${destroyed} sessions were destroyed`);
    }
  }

  #knownAs(id: string, session: Session): Known | undefined {
    const known = this.#known.get(session);
    return known?.id === id ? known : undefined;
  }

  #tombstoneKeyOf(id: string): string {
    return `${this.#settings.prefix}ended/${id}`;
  }

  /** Returns whether the comparisons held. */
  async #write(
    id: string,
    session: Session,
    ttl: number,
    compare: readonly Compare[],
    call: CallOptions,
  ): Promise<boolean> {
    const key = this.keyOf(id);
    // Divide by 3, because a UTF-16 code unit can take three bytes in UTF-8.
    if ((toJson(session) ?? '').length <= TRANSACTION_VALUE_BYTES_MAX / 3) {
      const request = { compare, success: [putOperation(key, session, { ttl })] };
      return (await this.#callReplaceable('Transaction', key, request, call)).succeeded === true;
    }
    // A large value takes a put, which can check only its own key. So a new session first gets a
    // small stub under the comparisons, and the put requires that the key exists.
    const stub = {
      compare: [...compare, { key, target: 'mod_revision', number: ABSENT } as const],
      success: [putOperation(key, { cookie: session.cookie }, { ttl })],
    };
    const { succeeded: isNew } = await this.#kv.call('Transaction', stub, call);
    return this.#overwrite(id, session, ttl, call).catch((thrown: unknown) => {
      throw isNew
        ? partlyDoneError(thrown, 'The session was created with only its cookie')
        : thrown;
    });
  }

  /** Returns whether the key existed. */
  async #overwrite(
    id: string,
    session: Session,
    ttl: number | 'keep',
    call: CallOptions,
  ): Promise<boolean> {
    try {
      await this.#kv.put(this.keyOf(id), session, { ...call, ttl, ifExists: true });
      return true;
    } catch (thrown) {
      if (isLostRace(thrown)) return false;
      throw thrown;
    }
  }

  /** Returns whether the key existed. */
  async #update(
    id: string,
    change: (stored: Session) => Session,
    ttl: number | 'keep',
    call: CallOptions,
  ): Promise<boolean> {
    let attempts = 0;
    const attempt = (stored: Session | undefined) => {
      if (++attempts <= UPDATE_ATTEMPTS_MAX) return stored && change(stored);
      throw new KvError('CONDITION_FAILED', 'other requests kept changing the session');
    };
    return (
      (await this.#kv.update<Session>(this.keyOf(id), attempt, { ...call, ttl })) !== undefined
    );
  }

  async #extend(
    id: string,
    lifetime: Lifetime,
    known: Known | undefined,
    call: CallOptions,
  ): Promise<void> {
    if (known && fitsLifetime(known.expiresAt, lifetime)) return;
    const key = this.keyOf(id);
    const extension = this.#callReplaceable(
      'SetTtl',
      key,
      { key, ttl_seconds: lifetime.ttl },
      call,
    );
    await undefinedIfNotFound(extension).catch(ignoreFullStore);
  }

  /** Of the waiting calls of parallel requests, only the last save and the last extension are sent. */
  #callReplaceable<Name extends OperationName>(
    name: Name,
    key: string,
    request: RequestOf<Name>,
    call: CallOptions,
  ) {
    const merging = { key, scope: 'session', passesReads: true };
    return contextOf(this.#kv).callReplaceable(name, request, call, merging);
  }
}

function generationOf(id: string, session: FastifySession): string {
  return session.__fastifySessionMetadata?.generation ?? id;
}

/** Both libraries take the code `ENOENT` for a session that does not exist. */
function endedError(): Error {
  const message = 'the session was destroyed or regenerated while this request ran';
  return Object.assign(new Error(message), { code: 'ENOENT' });
}

/** For an expired cookie: without a positive maximum age, the application has expired it. */
function isEndedOnPurpose({ cookie }: Session): boolean {
  return !(Number(cookie.originalMaxAge) > 0);
}

/** A page that changes no session must not fail because the session cannot be extended. */
function ignoreFullStore(thrown: unknown): void {
  if (!isStoreFull(thrown)) throw thrown;
}
