/** Gives each test clients of one shared node, in a namespace of its own. */
import { type Fetch, KvClient, type KvClientOptions, KvError } from '@kvstore/client';
import { Member } from '../../support/member.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';

/** Errors that would be outages if they came from a lock or a completion. */
export const OUTAGE_LIKE_ERRORS = [
  new KvError('UNAVAILABLE', 'of another store', { retryable: true }),
  new KvError('COMMIT_UNKNOWN', 'of a write of the job'),
  new KvError('LEASE_NOT_FOUND', 'of another lease'),
];

export interface Clients {
  readonly address: () => string;
  readonly connect: (options?: KvClientOptions) => KvClient;
  /** The first transaction that contains `text` is applied, but its answer is lost. */
  readonly connectLosingAnswerTo: (text: string) => KvClient;
}

export function useClients(): Clients {
  const directory = temporaryDirectory();
  const open: KvClient[] = [];
  let node: Member;
  let tests = 0;
  beforeAll(async () => {
    node = await Member.start({ dataDir: directory.path });
  });
  afterEach(async () => {
    tests++;
    await Promise.all(open.splice(0).map((kv) => kv.close()));
  });
  afterAll(async () => {
    await node.kill();
    directory.remove();
  });
  const connect = (options?: KvClientOptions): KvClient => {
    const kv = new KvClient(node.rest, { namespace: `test-${tests}`, timeout: '1m', ...options });
    open.push(kv);
    return kv;
  };
  return {
    address: () => node.rest,
    connect,
    connectLosingAnswerTo: (text) => connect({ retry: false, fetch: losingAnswerTo(text) }),
  };
}

function losingAnswerTo(text: string): Fetch {
  let isLost = false;
  return async (url, request) => {
    const answer = await fetch(url, request);
    const { body } = request;
    const matches = url.includes('/transaction') && typeof body === 'string' && body.includes(text);
    if (isLost || !matches) return answer;
    isLost = true;
    throw new TypeError('fetch failed');
  };
}

export function aborted(signal: AbortSignal): Promise<unknown> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => signal.addEventListener('abort', resolve));
}

/** The first request whose URL contains `text` gets no answer, and is not sent. */
export function failingOnceAt(text: string): KvClientOptions {
  let hasFailed = false;
  const failing: Fetch = (url, request) => {
    if (hasFailed || !url.includes(text)) return fetch(url, request);
    hasFailed = true;
    return Promise.reject(new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } }));
  };
  return { retry: false, fetch: failing };
}
