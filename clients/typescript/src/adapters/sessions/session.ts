/**
 * What a session asks of the store: how long its key must live, and whether it has changed.
 *
 * A key gets a tenth more time than its cookie, as a reserve. The library renews the cookie with
 * each request, and the key needs no extension until those renewals have used up the reserve.
 */
import { checkObject, invalid } from '../../model/checks.ts';
import type { Entry } from '../../model/entry.ts';
import { toJson } from '../../model/json.ts';

export interface Session {
  readonly cookie: {
    readonly expires?: Date | string | null | undefined;
    readonly originalMaxAge?: number | null | undefined;
  };
}

/** The times are in Unix milliseconds, and `Infinity` for a session that does not expire. */
export interface Lifetime {
  /** The key must not expire before this time. */
  readonly neededUntil: number;
  /** The time to live of a write, in seconds, with the reserve. 0 means no expiry. */
  readonly ttl: number;
  /** The time at which the key expires after that write. */
  readonly expiresAt: number;
}

/** A session without the expiry of its cookie, which changes in each request. */
export interface Content {
  /** The JSON of all members but the cookie. */
  readonly data: string;
  readonly cookieAttributes: string;
  /** 0 for a cookie without a maximum age. */
  readonly maxAgeMs: number;
}

const RESERVE_DIVISOR = 10;
/** Express computes `originalMaxAge` from the clock again in each request, so it drifts. */
const MAX_AGE_DRIFT_MS = 1_000;
/** A key may expire this much later than was intended, because of rounding, latency and clocks. */
const EXPIRY_TOLERANCE_MS = 5_000;

/** `defaultMs` applies to a cookie without an expiry. Returns undefined if the cookie has expired. */
export function lifetimeOf(session: Session, defaultMs: number): Lifetime | undefined {
  checkObject(session?.cookie, 'the cookie of a session');
  const { expires, originalMaxAge } = session.cookie;
  if (!expires && defaultMs === 0) return { neededUntil: Infinity, ttl: 0, expiresAt: Infinity };
  const now = Date.now();
  const neededUntil = expires ? new Date(expires).getTime() : now + defaultMs;
  if (Number.isNaN(neededUntil)) throw invalid('cookie.expires of the session is not a date');
  if (neededUntil <= now) return undefined;
  const maxAgeMs = expires ? (originalMaxAge ?? 0) : defaultMs;
  // While a slow request runs, another one may renew the cookie for its whole maximum age.
  const ms = Math.max(neededUntil - now, maxAgeMs) + maxAgeMs / RESERVE_DIVISOR;
  const ttl = Math.ceil(ms / 1_000);
  return { neededUntil, ttl, expiresAt: now + 1_000 * ttl };
}

/** Whether a key that expires at `expiresAt` lives long enough, and no longer than a write would let it. */
export function fitsLifetime(expiresAt: number, lifetime: Lifetime): boolean {
  return lifetime.neededUntil <= expiresAt && expiresAt <= lifetime.expiresAt + EXPIRY_TOLERANCE_MS;
}

export function expiryOf(entry: Entry): number {
  return entry.expiresAt?.getTime() ?? Infinity;
}

/** The stored cookie is not renewed with each request, so this gives it the latest expiry that it can have. */
export function sessionOf(entry: Entry<Session>): Session {
  const { value: session, expiresAt } = entry;
  const maxAgeMs = session?.cookie?.originalMaxAge;
  if (!maxAgeMs || !session.cookie.expires || expiresAt === undefined) return session;
  const expires = new Date(Math.min(expiresAt.getTime(), Date.now() + maxAgeMs)).toISOString();
  return { ...session, cookie: { ...session.cookie, expires } };
}

export function contentOf({ cookie, ...data }: Session): Content {
  const { originalMaxAge, ...attributes } = JSON.parse(JSON.stringify(cookie)) as Session['cookie'];
  const withoutExpiry = { ...attributes, expires: undefined, originalExpires: undefined };
  return {
    data: toJson(data) ?? '',
    cookieAttributes: JSON.stringify(withoutExpiry),
    maxAgeMs: originalMaxAge ?? 0,
  };
}

export function haveSameCookie(a: Content, b: Content): boolean {
  const hasSameMaxAge = Math.abs(a.maxAgeMs - b.maxAgeMs) < MAX_AGE_DRIFT_MS;
  return hasSameMaxAge && a.cookieAttributes === b.cookieAttributes;
}

export function areSame(a: Content, b: Content): boolean {
  return a.data === b.data && haveSameCookie(a, b);
}
