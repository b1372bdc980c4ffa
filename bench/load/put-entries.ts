/**
 * Fills a store with numbered entries. The client library is not used, because the idempotency keys
 * that it adds would expire during the measurement, one for each entry.
 */
const BATCH = 1_000;
const IN_FLIGHT = 4;

interface BatchAnswer {
  readonly results?: readonly { readonly status: string }[];
}

/** `to` is not included. Throws if an entry is not written. */
export async function putEntries(
  url: string,
  from: number,
  to: number,
  entry: (n: number) => { readonly key: string; readonly value: string },
): Promise<void> {
  let next = from;
  const worker = async (): Promise<void> => {
    while (next < to) {
      const entries = Array.from({ length: Math.min(BATCH, to - next) }, () => entry(next++));
      const response = await fetch(`${url}/api/v1/batch/put?timeout=60s`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ entries }),
      });
      const answer = (await response.json()) as BatchAnswer;
      const failed = response.ok ? answer.results?.find(({ status }) => status !== 'ok') : answer;
      if (failed !== undefined) throw new Error(`a batch has failed: ${JSON.stringify(failed)}`);
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, worker));
}
