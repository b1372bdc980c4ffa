/** A person who is logged in. The credentials stay in the memory of the page. */
import { KvClient } from 'kvstore/client';

export interface Session {
  readonly kv: KvClient;
  /** The value of `${sub}` in the person's permissions. */
  readonly sub: string;
}

const STORE = document.querySelector<HTMLMetaElement>('meta[name=kvstore]')?.content ?? '';

/** Without a username, the secret is a JWT of an identity provider. */
export async function logIn(username: string, secret: string): Promise<Session> {
  const credentials =
    username === '' ? { token: secret } : { user: { username, password: secret } };
  const kv = new KvClient(STORE, { namespace: 'board', ...credentials });
  const { sub, warnings } = await kv.call('WhoAmI', {}, { retry: false });
  if (!sub) throw new Error(warnings?.[0] ?? 'These credentials are not those of a person.');
  return { kv, sub };
}

export function nameOf(sub: string): string {
  return sub.replace(/^password~/, '');
}
