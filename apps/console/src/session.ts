/**
 * A console session: the user's API client, and the user's permissions. Credentials stay in memory,
 * and are lost when the page closes.
 */
import { KvClient, type ReplyOf } from '@kvstore/client';
import { fetchOrReadCopy } from './local-copy.ts';
import { setStoreTime } from './parts/store-time.ts';

export interface Credentials {
  /** Empty if `secret` is a token. */
  readonly username: string;
  readonly secret: string;
}

/** What the login form shows when a session has ended. */
export interface LoginPrompt {
  readonly username?: string;
  readonly reason?: string;
}

export type Permission =
  | `kvstore:${'read' | 'write' | 'create' | 'list'}`
  | `cluster:${'read' | 'write' | 'access'}`
  | `backup:${'read' | 'write'}`;

export interface Session {
  readonly kv: KvClient;
  readonly credentials: Credentials | undefined;
  readonly access: ReplyOf<'WhoAmI'>;
}

export interface ViewProps {
  readonly session: Session;
  /** The part of the URL fragment after the `?`. */
  readonly query: string;
  readonly logOut: (prompt: LoginPrompt) => void;
}

/** The base URL of the store, which also works behind a proxy that serves it below a path. */
export const STORE_URL = new URL('.', document.baseURI).href;

/** Rejects with `UNAUTHENTICATED` if the store requires credentials, and they are missing or wrong. */
export async function openSession(credentials?: Credentials): Promise<Session> {
  const { username = '', secret = '' } = credentials ?? {};
  const kv = new KvClient(STORE_URL, {
    fetch: (url, request) =>
      fetchOrReadCopy(url, { ...request, headers: { ...request.headers, ...newRequestId() } }),
    ...(username !== '' && { user: { username, password: secret } }),
    ...(username === '' && secret !== '' && { token: secret.trim() }),
  });
  // Do not retry, because each attempt with a wrong password counts as a failed login.
  const standing = await kv.call('WhoAmI', {}, { retry: false });
  setStoreTime(standing.time);
  return { kv, credentials, access: standing };
}

/**
 * The id's prefix lets a gateway exclude the console's own requests from the statistics that the
 * console shows.
 */
export function newRequestId(): Readonly<Record<string, string>> {
  return { 'x-request-id': `kvstore-console-${Math.random().toString(36).slice(2)}` };
}

export function authorizationOf({ credentials }: Session): Readonly<Record<string, string>> {
  if (credentials === undefined) return {};
  const { username, secret } = credentials;
  if (username === '') return { authorization: `Bearer ${secret.trim()}` };
  const bytes = new TextEncoder().encode(`${username}:${secret}`);
  return { authorization: `Basic ${btoa(String.fromCharCode(...bytes))}` };
}
