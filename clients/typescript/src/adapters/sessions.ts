/**
 * A store for the HTTP sessions of Express and Fastify:
 *
 *   session({ store: sessionStore('http://127.0.0.1:8080', { Store: session.Store }) })
 *
 * This file has the methods that those libraries call. The folder `sessions` has the rules.
 */
import type { Compare } from '../gen/operations.ts';
import { KvClient } from '../kv-client.ts';
import { checkBoolean, checkFunction, checkOptions, checkText, invalid } from '../model/checks.ts';
import { checkDuration, type Duration, millisecondsOf } from '../model/duration.ts';
import type { Entry } from '../model/entry.ts';
import { type CallOptions, callOptionsOf } from '../model/options.ts';
import { setTimeout } from '../runtime/clock.ts';
import { AdapterCalls, REQUEST_TIMEOUT_MS } from './common/adapter-calls.ts';
import { ADAPTER_RULES, type AdapterCallOptions, adapterClient } from './common/adapter-client.ts';
import { SessionKeys } from './sessions/session-keys.ts';
import { type Session, sessionOf } from './sessions/session.ts';
import { type User, UserIndex } from './sessions/user-index.ts';

export type { Session };

type Members = Readonly<Record<string, unknown>>;
type Done = (error?: unknown) => void;

export interface SessionStoreOptions<Store, Data = Members> extends AdapterCallOptions {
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
  /**
   * Returns the user of a stored session as a string or a number, or undefined if nobody is logged
   * in. `list` and `destroyAll` need it.
   */
  readonly userOf?: (session: Data) => unknown;
}

export interface SessionMethods<Data = Members> {
  // oxlint-disable-next-line no-explicit-any -- each library has its own type of session
  get(id: string, done: (error: unknown, session?: any) => void): void;
  set(id: string, session: Session, done?: Done): void;
  /** For Fastify. Fails with the code `ENOENT` if the session was destroyed or regenerated. */
  compareAndSet(id: string, generation: string, session: Session, done?: Done): void;
  touch(id: string, session: Session, done?: Done): void;
  destroy(id: string, done?: Done): void;
  /** Reads all sessions, each with its `id`. */
  all(done: (error: unknown, sessions?: (Session & { readonly id: string })[]) => void): void;
  length(done: (error: unknown, length?: number) => void): void;
  /** Destroys all sessions. */
  clear(done?: Done): void;
  /** Reads the sessions of a user, each with the `id` that `destroy` takes. */
  list(user: User): Promise<(Data & Session & { readonly id: string })[]>;
  /** Destroys the sessions of a user. */
  destroyAll(user: User): Promise<void>;
}

interface ExpressRequest {
  readonly sessionID: string;
  readonly session: Session;
}

interface ExpressStore {
  /** Turns a stored session into that of a request. */
  createSession(request: unknown, stored: Session): Session;
  /** Gives the request a new, empty session. */
  generate(request: ExpressRequest): void;
  regenerate(request: ExpressRequest, done: Done): void;
}

/** Creates a session store from the addresses of one or more gateways, or from a client. */
export function sessionStore<Store = object, Data = Members>(
  addressesOrClient: string | readonly string[] | KvClient,
  options: SessionStoreOptions<Store, Data> = {},
): Store & SessionMethods<Data> {
  checkOptions(options, {
    ...ADAPTER_RULES,
    Store: checkFunction,
    prefix: checkText,
    ttl: checkDuration,
    disableTouch: checkBoolean,
    userOf: checkFunction,
  });
  const {
    Store = Object,
    namespace,
    prefix = '',
    ttl = '1d',
    disableTouch = false,
    userOf,
  } = options;
  const client =
    addressesOrClient instanceof KvClient ? addressesOrClient : new KvClient(addressesOrClient);
  const kv = adapterClient(client, namespace, 'sessions');
  const calls = new AdapterCalls(kv, options, REQUEST_TIMEOUT_MS);
  // After a save has failed, Fastify saves again for its error page. Only Express needs `Store`.
  const saves = Store === Object ? new AdapterCalls(kv, options, REQUEST_TIMEOUT_MS / 2) : calls;
  /** For the methods on all sessions, which may take long on a store that is well. */
  const rangeOptions = callOptionsOf(options);
  const sessions = new SessionKeys(kv, {
    prefix,
    defaultTtlMs: millisecondsOf(ttl),
    disableTouch,
    beforeRegenerating: async (id, json) => index?.rememberOwner(id, json),
  });
  const { sessionPrefix } = sessions;
  const index: UserIndex | undefined =
    userOf && new UserIndex(kv, sessions, { prefix, userOf, call: calls.options });

  const requireIndex = (): UserIndex => {
    if (index === undefined) throw invalid('list and destroyAll need the option userOf');
    return index;
  };
  const withId = (entry: Entry<Session>) => ({
    ...(sessionOf(entry) as Data & Session),
    id: sessions.idOf(entry.key),
  });
  const save = (write: (call: CallOptions) => Promise<unknown>, done: Done | undefined): void => {
    callBack(
      saves.run(write).then(() => index?.countRequest()),
      done,
    );
  };
  const destroy = async (id: string, call: CallOptions): Promise<void> => {
    if (String(id).startsWith(sessionPrefix))
      throw invalid(`destroy takes the id of a session, not its key: leave out ${sessionPrefix}`);
    await sessions.destroy([id], call);
  };
  const readAll = async () => {
    const all = [];
    for await (const entry of kv.list<Session>(sessionPrefix, rangeOptions))
      all.push(withId(entry));
    return all;
  };
  /** A session without a login has none to revive, so a form that is sent twice may regenerate it twice. */
  const mayHaveLogin = ({ sessionID, session }: ExpressRequest): boolean => {
    const data = sessions.storedDataOf(sessionID, session) ?? '{}';
    return data !== '{}' && (index === undefined || index.userIn(data) !== undefined);
  };

  class SessionStore
    extends (Store as unknown as new () => ExpressStore)
    implements SessionMethods<Data>
  {
    override createSession(request: unknown, stored: Session): Session {
      const session = super.createSession(request, stored);
      sessions.adopt(session, stored);
      return session;
    }

    override regenerate(request: ExpressRequest, done: Done): void {
      const former = request.session;
      if (!mayHaveLogin(request)) {
        return super.regenerate(request, (error) => {
          if (error) sessions.addSuccessor(request.session, 'never');
          else sessions.adopt(request.session, former);
          done(error);
        });
      }
      const retiring = calls.run((call) => sessions.retire(request.sessionID, former, call));
      callBack(retiring, (error, condition?: Compare) => {
        this.generate(request);
        sessions.addSuccessor(request.session, condition ?? 'never');
        done(error);
      });
    }

    get(id: string, done: (error: unknown, session?: unknown) => void): void {
      callBack(
        calls.run((call) => sessions.read(id, call)),
        done,
      );
    }

    set(id: string, session: Session, done?: Done): void {
      save((call) => sessions.save(id, session, call), done);
    }

    compareAndSet(id: string, generation: string, session: Session, done?: Done): void {
      save((call) => sessions.saveGeneration(id, generation, session, call), done);
    }

    touch(id: string, session: Session, done?: Done): void {
      save((call) => sessions.touch(id, session, call), done);
    }

    destroy(id: string, done?: Done): void {
      callBack(
        calls.run((call) => destroy(id, call)),
        done,
      );
    }

    all(done: Parameters<SessionMethods['all']>[0]): void {
      callBack(readAll(), done);
    }

    length(done: (error: unknown, length?: number) => void): void {
      callBack(kv.count(sessionPrefix, rangeOptions), done);
    }

    clear(done?: Done): void {
      const clearing = sessions.destroyKeys(kv.keys(sessionPrefix, rangeOptions), rangeOptions);
      callBack(
        clearing.then(() => undefined),
        done,
      );
    }

    async list(user: User) {
      return (await calls.run(() => requireIndex().list(user))).map(withId);
    }

    destroyAll(user: User): Promise<void> {
      return calls.run(() => requireIndex().destroyAll(user));
    }
  }
  return new SessionStore() as SessionMethods<Data> as Store & SessionMethods<Data>;
}

function callBack<Result>(
  operation: Promise<Result>,
  done: (error: unknown, result?: Result) => void = () => undefined,
): void {
  // Call `done` from a timer, so that its exceptions do not count as failures of this call.
  operation.then(
    (result) => setTimeout(done, 0, null, result),
    (error: unknown) => setTimeout(done, 0, error),
  );
}
