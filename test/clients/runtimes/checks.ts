/** What a program does with the client in any runtime. It is bundled, and uses only web APIs. */
import { KvClient, type KvError } from '@kvstore/client';

const LARGE_BYTES = 1_500_000;

/** Returns what it has seen. Nothing listens at `closedUrl`. */
export async function runChecks(kv: KvClient, closedUrl: string): Promise<object> {
  const watch = kv.watch<number>('watched');
  await watch.ready;
  await kv.put('watched', 1);
  const { value: event } = await watch[Symbol.asyncIterator]().next();
  watch.close();

  await Promise.all([1, 2, 3].map((value) => kv.put('ordered', value)));
  await Promise.all(['a', 'b'].map((name) => kv.put(`listed/${name}`, name)));
  await kv.put('large', new Uint8Array(LARGE_BYTES));
  await kv.put('exact', { id: 2n ** 60n + 1n });
  await kv.transact(async (tx) => tx.put('copied', (await tx.get('ordered'))?.value));
  const offline = new KvClient(closedUrl, { retry: false });
  return {
    watched: event?.type === 'put' && event.value,
    ordered: (await kv.get('ordered'))?.value,
    copied: (await kv.get('copied'))?.value,
    listed: await Array.fromAsync(kv.list('listed/'), ({ value }) => value),
    isLargeWhole: (await kv.get<Uint8Array>('large'))?.value.length === LARGE_BYTES,
    exact: String((await kv.get<{ id: bigint }>('exact'))?.value.id),
    locked: await kv.withLock('lock', () => 'ran'),
    refused: await kv.put('ordered', 4, { ifExists: false }).catch(codeOf),
    unsent: await offline.put('key', 1).catch(codeOf),
  };
}

function codeOf({ code }: KvError): string {
  return code;
}
