/**
 * Finds the sessions of a user. An index of the store would need an administrator, and could not
 * run `userOf`. So this one is made of keys: the marker `user/HASH/ID` says that the session ID has
 * belonged to that user, and expires no earlier than the session.
 *
 * An ordinary save writes no marker. The index follows the change feed instead, after one scan, and
 * catches up before each lookup. So it also has the sessions of instances without `userOf`. All
 * instances share the work through the key `user-index`, which holds the position.
 *
 * Invariants
 *   1. a session with a user has its marker, unless it was written after the position, or a scan
 *      has yet to reach it
 *   2. the markers of a page are written together with its position, and only if no other instance
 *      has moved that, so an older expiry never replaces a newer one
 */
import type { Committed } from '../../keys/atomic.ts';
import { contextOf, type KvClient } from '../../kv-client.ts';
import { describeValue, invalid } from '../../model/checks.ts';
import type { Entry, JsonEntry } from '../../model/entry.ts';
import { isStoreFull, KvError } from '../../model/errors.ts';
import type { CallOptions } from '../../model/options.ts';
import { tryParseJson } from '../../model/value.ts';
import { cacheKeyOf } from '../common/cache-key.ts';
import { sha256 } from '../common/sha256.ts';
import { type SessionKeys, TOMBSTONE_TTL } from './session-keys.ts';
import type { Session } from './session.ts';

export type User = string | number;

interface Position {
  /** The cursor of the change feed. */
  readonly after: string;
  /** Set during a scan: the lowest key that it has yet to read. */
  readonly scanFrom?: string;
}

interface Page {
  readonly entries: readonly Entry[];
  readonly next: Position;
  /** Whether the index is complete with this page, for all sessions from before the catch-up. */
  readonly isLast: boolean;
}

/** The markers of a page fit into one transaction, however long their keys are. */
const PAGE_SIZE = 250;
const LOOKUP_PAGES_MAX = 100_000;
/** After this many requests, an instance indexes a few pages, so that a lookup has few left. */
const REQUESTS_PER_CATCH_UP = 1_000;
const BACKGROUND_PAGES_MAX = 20;
/** Without new sessions, the position moves only this often, to stay within the store's history. */
const IDLE_MOVE_MS = 60_000;
const DESTROY_ROUNDS_MAX = 10;
const HASH_DIGITS = 32;

export class UserIndex {
  readonly #kv: KvClient;
  readonly #sessions: SessionKeys;
  readonly #userOf: (session: never) => unknown;
  readonly #prefix: string;
  readonly #call: CallOptions;
  #requests = 0;

  constructor(
    kv: KvClient,
    sessions: SessionKeys,
    settings: { prefix: string; userOf: (session: never) => unknown; call: CallOptions },
  ) {
    this.#kv = kv;
    this.#sessions = sessions;
    this.#userOf = settings.userOf;
    this.#prefix = settings.prefix;
    this.#call = settings.call;
  }

  /** Returns the user of a session's JSON. A value that no library could load has none. */
  userIn(json: string): string | undefined {
    const session = tryParseJson(json);
    if (typeof session !== 'object' || session === null) return undefined;
    const user = this.#userOf(session as never) ?? '';
    return user === '' ? undefined : nameOf(user, 'the result of userOf');
  }

  async list(user: User): Promise<Entry<Session>[]> {
    const name = nameOf(user, 'the user');
    const entries = await this.#kv.getMany<Session>(await this.#keysOf(name), this.#call);
    return entries
      .filter((entry) => entry !== undefined)
      .filter((entry) => this.userIn(entry.text()) === name);
  }

  /**
   * Also destroys the user's former sessions, unless somebody else has them now: a running request
   * could save the user into them again, or be about to save their successor.
   */
  async destroyAll(user: User): Promise<void> {
    const name = nameOf(user, 'the user');
    const seen = new Set<string>();
    for (let round = 0; round < DESTROY_ROUNDS_MAX; round++) {
      const keys = (await this.#keysOf(name)).filter((key) => !seen.has(key));
      for (const key of keys) seen.add(key);
      const entries = await this.#kv.getMany(keys, this.#call);
      const owners = entries.map((entry) => entry && this.userIn(entry.text()));
      const own = keys.filter((_, i) => (owners[i] ?? name) === name);
      const didAllExist = await this.#sessions.destroyKeys(own, this.#call);
      await Promise.all(own.map((key) => this.#kv.delete(this.#markerOf(name, key), this.#call)));
      // A session that was gone may have been regenerated, and its successor saved since the lookup.
      if (didAllExist) return;
    }
    throw new KvError('CONDITION_FAILED', 'the sessions of the user kept being regenerated', {
      retryable: true,
    });
  }

  /**
   * A session has no user between its regeneration and its next save, so a scan would miss it. This
   * marker covers that time. It has a key of its own, so that it shortens no other.
   */
  async rememberOwner(id: string, json: string): Promise<void> {
    const user = this.userIn(json);
    if (user === undefined) return;
    const marker = cacheKeyOf(this.#markerPrefixOf(user), `regenerated/${id}`);
    await this.#kv.put(marker, id, { ...this.#call, ttl: TOMBSTONE_TTL }).catch(undefinedIfNoRoom);
  }

  countRequest(): void {
    if (++this.#requests % REQUESTS_PER_CATCH_UP !== 0) return;
    // The next lookup repeats this work, and reports its error.
    this.#catchUp(BACKGROUND_PAGES_MAX).catch(() => undefined);
  }

  /** Returns the keys of the sessions that belong to a user, or once did. */
  async #keysOf(user: string): Promise<string[]> {
    const prefix = this.#markerPrefixOf(user);
    const keys = new Set<string>();
    const isComplete = await this.#catchUp(LOOKUP_PAGES_MAX, (marker, { key }) => {
      if (marker.startsWith(prefix)) keys.add(key);
    });
    if (!isComplete)
      throw new KvError('UNAVAILABLE', 'the index of sessions is still being built', {
        retryable: true,
      });
    for await (const marker of this.#kv.list(prefix, this.#call))
      keys.add(this.#sessions.keyOf(marker.text()));
    return [...keys].sort();
  }

  /**
   * Returns whether it has reached the end. `onMarker` also gets the markers that could not be
   * written, so a lookup works on a full store.
   */
  async #catchUp(
    pagesMax: number,
    onMarker?: (marker: string, session: Entry) => void,
  ): Promise<boolean> {
    const key = `${this.#prefix}user-index`;
    let stored = await this.#kv.get<Position>(key, this.#call);
    let position = stored?.value;
    let revision = stored?.revision ?? 0;
    let hasRoom = true;
    const ownScans = new Set<string>();
    for (let pages = 0; pages < pagesMax; pages++) {
      const { entries, next, isLast } = await this.#readPage(position, ownScans);
      const markers = this.#markersOf(entries);
      for (const [marker, session] of markers) onMarker?.(marker, session);
      const isRecent = Date.now() - Number(stored?.updatedAt) < IDLE_MOVE_MS;
      if (isLast && entries.length === 0 && isRecent) return true;
      const change = this.#kv.atomic().check({ key, revision }).set(key, next);
      for (const [marker, session] of markers)
        change.set(marker, this.#sessions.idOf(session.key), { ttl: ttlOf(session) });
      const committed: Committed | undefined = hasRoom
        ? await change.commit(this.#call).catch(undefinedIfNoRoom)
        : undefined;
      if (isLast) return true;
      hasRoom = committed !== undefined;
      if (committed?.ok === false) {
        stored = await this.#kv.get<Position>(key, this.#call);
        position = stored?.value;
        revision = stored?.revision ?? 0;
      } else {
        position = next;
        revision = committed?.revision ?? revision;
      }
    }
    return false;
  }

  /** `ownScans` has the cursors of the scans that this catch-up has begun, which need no changes after them. */
  async #readPage(position: Position | undefined, ownScans: Set<string>): Promise<Page> {
    const { sessionPrefix } = this.#sessions;
    if (position === undefined) {
      const { after } = (await this.#readChanges('')).next;
      ownScans.add(after);
      return this.#readPage({ after, scanFrom: sessionPrefix }, ownScans);
    }
    const { after, scanFrom } = position;
    if (scanFrom === undefined) {
      return this.#readChanges(after).catch((thrown: unknown) => {
        if (!KvError.is(thrown, 'REVISION_COMPACTED', 'CURSOR_INVALID')) throw thrown;
        return this.#readPage(undefined, ownScans);
      });
    }
    const range = { prefix: sessionPrefix, start: scanFrom };
    const { items, nextCursor } = await this.#kv.listPage(range, {
      ...this.#call,
      limit: PAGE_SIZE,
    });
    if (nextCursor === undefined)
      return { entries: items, next: { after }, isLast: ownScans.has(after) };
    const next = { after, scanFrom: items.at(-1)?.key ?? scanFrom };
    return { entries: items, next, isLast: false };
  }

  /** An empty `after` stands for the present. */
  async #readChanges(after: string): Promise<Page> {
    const request = { after, prefix: this.#sessions.sessionPrefix, limit: PAGE_SIZE };
    const {
      changes = [],
      next = after,
      more,
    } = await this.#kv.call('Changes', request, this.#call);
    const puts = changes.filter(({ type }) => type === 'put') as JsonEntry[];
    const entries = puts.map(async (put) => contextOf(this.#kv).entryOf(put, this.#call));
    return { entries: await Promise.all(entries), next: { after: next }, isLast: more !== true };
  }

  /** Maps the key of each marker to the last entry of its session. */
  #markersOf(entries: readonly Entry[]): Map<string, Entry> {
    const markers = new Map<string, Entry>();
    for (const entry of entries) {
      const user = this.userIn(entry.text());
      if (user !== undefined) markers.set(this.#markerOf(user, entry.key), entry);
    }
    return markers;
  }

  #markerOf(user: string, sessionKey: string): string {
    return cacheKeyOf(this.#markerPrefixOf(user), this.#sessions.idOf(sessionKey));
  }

  /** A hash has a fixed length, and no user's prefix begins with that of another. */
  #markerPrefixOf(user: string): string {
    return `${this.#prefix}user/${sha256(new TextEncoder().encode(user)).slice(0, HASH_DIGITS)}/`;
  }
}

function nameOf(user: unknown, what: string): string {
  if ((typeof user === 'string' && user !== '') || Number.isFinite(user)) return String(user);
  throw invalid(`${what} must be a name or a number, not ${describeValue(user)}`);
}

/** The time to live of the session's last write, in seconds. Only the store's clock is used. */
function ttlOf({ expiresAt, updatedAt }: Entry): number {
  return expiresAt ? Math.max(Math.ceil((Number(expiresAt) - Number(updatedAt)) / 1_000), 1) : 0;
}

function undefinedIfNoRoom(thrown: unknown): undefined {
  if (isStoreFull(thrown) || KvError.is(thrown, 'QUOTA_EXCEEDED')) return undefined;
  throw thrown;
}
