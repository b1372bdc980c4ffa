/** A Cloudflare Worker whose requests share one client, which is made when the module loads. */
import { KvClient } from '@kvstore/client';
import { runChecks } from './checks.ts';

/** The bundler replaces these. */
declare const STORE_URL: string, CLOSED_URL: string, NAMESPACE: string;

const kv = new KvClient(STORE_URL, { namespace: NAMESPACE });
const queue = kv.queue('jobs');

const ROUTES: Record<string, (key: string) => Promise<unknown>> = {
  checks: () => runChecks(kv, CLOSED_URL),
  get: async () => (await kv.get('shared'))?.value,
  increment: () => kv.increment('counter'),
  enqueue: async () => (await queue.add({}), 'added'),
  /** The second put is made in a later turn, while other requests use the client. */
  order: async (key) => {
    const first = kv.put(key, new Uint8Array(200_000));
    await new Promise((resolve) => setTimeout(resolve, 1));
    await Promise.all([first, kv.put(key, 'last')]);
    return (await kv.get(key))?.value;
  },
  watch: async () => {
    for await (const event of kv.watch('shared', { current: true }))
      if (event.type === 'put') return event.value;
    return undefined;
  },
  /** The request ends before its write does. */
  abandon: async () => void kv.put('abandoned', 1).catch(() => undefined),
  overwrite: async () => (await kv.put('abandoned', 2), 'written'),
};

// oxlint-disable-next-line import/no-default-export -- workerd requires it
export default {
  async fetch({ url }: Request): Promise<Response> {
    const { pathname, search } = new URL(url);
    return Response.json((await ROUTES[pathname.slice(1)]?.(search)) ?? null);
  },
};
