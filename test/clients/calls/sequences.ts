/** Waiting puts and deletes of one key share a request, and each keeps its place and revision. */
import { type Fetch, KvClient } from '@kvstore/client';
import { codeOf } from '@kvstore/testing';
import { z } from 'zod';
import type { Store } from '../../support/store.ts';
import { recordingClient } from './recording-client.ts';

const upTo = (length: number) => Array.from({ length }, (_, i) => i + 1);
const isSequence = ({ body }: { body?: unknown }) => String(body).includes('"in_order":');

async function valuesOf(kv: KvClient, key: string): Promise<unknown[]> {
  const history = await Array.fromAsync(kv.history(key));
  return history.toReversed().map((entry) => (entry.removed ? 'removed' : entry.value));
}

export function testSequences(store: Store): void {
  /** `intercept` gets the requests with `in_order`, and their number from 1. */
  function connect(intercept: (count: number, ...call: Parameters<Fetch>) => ReturnType<Fetch>) {
    const { namespaceName: namespace } = recordingClient(store).kv;
    const counts = { sequences: 0 };
    const intercepting: Fetch = (url, request) =>
      isSequence(request) ? intercept(++counts.sequences, url, request) : fetch(url, request);
    return { kv: new KvClient(store.endpoints, { namespace, fetch: intercepting }), counts };
  }

  /** The gateway writes only the first entries, as when its time runs out. */
  function sendFirst(count: number, ...[url, request]: Parameters<Fetch>) {
    const body = JSON.parse(request.body as string) as { entries: unknown[] };
    const shortened = { ...body, entries: body.entries.slice(0, count) };
    return fetch(url, { ...request, body: JSON.stringify(shortened) });
  }

  test('200 puts take three requests, in order, each with its own revision', async () => {
    const { kv, requests } = recordingClient(store, { timeout: '1m' });
    const written = await Promise.all(upTo(200).map((n) => kv.put('k', n)));
    expect(requests).toHaveLength(3);
    const history = (await Array.fromAsync(kv.history('k'))).toReversed();
    expect(history.map(({ value }) => value)).toEqual(upTo(200));
    expect(written).toEqual(history.map(({ version, revision }) => ({ version, revision })));
  });

  test('puts and deletes of a collection share a request, and pass no read', async () => {
    const { kv, requests } = recordingClient(store);
    const numbers = kv.collection('n/', z.number());
    const round = (n: number) => [numbers.delete('k'), numbers.delete('k'), numbers.put('k', n)];
    const results = await Promise.all([...upTo(10).flatMap(round), numbers.get('k'), ...round(11)]);
    expect(requests).toHaveLength(4);
    expect(results.slice(0, 6)).toMatchObject([false, false, { version: 1 }, true, false, {}]);
    expect(results[30]).toMatchObject({ value: 10 });
  });

  test('a retry after a lost answer repeats no write, also no delete of an absent key', async () => {
    const { kv } = connect(async (count, ...call) => {
      if (count > 2) return fetch(...call);
      await (count === 1 ? sendFirst(3, ...call) : fetch(...call));
      throw new TypeError('fetch failed');
    });
    const calls = [kv.delete('k'), kv.delete('k'), ...upTo(5).map((n) => kv.put('k', n))];
    expect(await Promise.all(calls)).toMatchObject([
      false,
      false,
      ...upTo(5).map((version) => ({ version })),
    ]);
    expect(await valuesOf(kv, 'k')).toEqual(upTo(5));
  });

  test('two attempts that run at once keep the order', async () => {
    const { kv } = connect(async (_count, ...call) => {
      const [answer] = await Promise.all([fetch(...call), fetch(...call)]);
      return answer;
    });
    await Promise.all(upTo(30).map((n) => kv.put('k', n)));
    expect(await valuesOf(kv, 'k')).toEqual(upTo(30));
  });

  test('after a short answer the rest follows, unless an earlier attempt may have written it', async () => {
    const { kv, counts } = connect(async (count, ...call) => {
      if (count === 1 || count === 3) return sendFirst(3, ...call);
      const answer = await fetch(...call);
      if (count === 2) throw new TypeError('fetch failed');
      return answer;
    });
    await Promise.all(upTo(12).map((n) => kv.put('k', n)));
    expect([await valuesOf(kv, 'k'), counts.sequences]).toEqual([upTo(12), 4]);
  });

  test('after an outage in the middle, the applied writes are not sent again', async () => {
    const sent: number[] = [];
    const { kv } = connect(async (count, url, request) => {
      sent.push((JSON.parse(request.body as string) as { entries: unknown[] }).entries.length);
      if (count > 1) return fetch(url, request);
      const { results } = JSON.parse(await (await sendFirst(3, url, request)).text());
      return Response.json({
        results: [...results, { status: 'error', code: 'NOT_PRIMARY' }],
        revision: 1,
      });
    });
    await Promise.all(upTo(10).map((n) => kv.put('k', n)));
    expect([await valuesOf(kv, 'k'), sent]).toEqual([upTo(10), [9, 6]]);
  });

  test('a refused or aborted put fails alone', async () => {
    const { kv, requests } = recordingClient(store);
    const abort = new AbortController();
    await using lease = await kv.lease('1h');
    await kv.call('LeaseRevoke', { lease: lease.id });
    requests.length = 0;
    const options = [{}, {}, {}, { lease: lease.id }, {}, { signal: abort.signal }, {}, {}];
    const calls = options.map((each, n) => codeOf(kv.put('k', n, each)));
    abort.abort('aborted');
    const codes = await Promise.all(calls);
    expect(codes.join()).toBe('OK,OK,OK,LEASE_NOT_FOUND,OK,aborted,OK,OK');
    expect(requests).toHaveLength(4);
    expect(await valuesOf(kv, 'k')).toEqual([0, 1, 2, 4, 6, 7]);
  });

  test('the store refuses the fields of a batch that do not go together', async () => {
    const { kv } = recordingClient(store);
    const deletion = { key: 'k', delete: true };
    await expect(kv.call('BatchPut', { entries: [deletion] })).rejects.toThrow('set in_order');
    const entries = [
      { key: 'k', value: '' },
      { ...deletion, if_version: 0 },
    ];
    await expect(kv.call('BatchPut', { entries, in_order: true })).rejects.toThrow('only a key');
    const read = kv.call('BatchGet', { keys: ['k'], snapshot: true, revision: 1 });
    await expect(read).rejects.toThrow('not both');
    expect(await kv.count()).toBe(0);
  });
}
