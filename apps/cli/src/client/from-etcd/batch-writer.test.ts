import { BatchWriter } from './batch-writer.ts';
import { RequestTooLargeError } from './connection.ts';
import type { LeaseCopies } from './leases.ts';
import type { ImportMarker } from './marker.ts';

test('a batch above the work limit is written in parts', async () => {
  const sizes: number[] = [];
  const commit = async ({ length }: readonly unknown[]): Promise<void> => {
    if (length > 2) throw new RequestTooLargeError('above the work limit');
    sizes.push(length);
  };
  const leases = { createMissing: async () => undefined } as unknown as LeaseCopies;
  const writer = new BatchWriter({ commit } as unknown as ImportMarker, leases);
  for (const key of ['a', 'b', 'c', 'd', 'e']) await writer.add({ key, entry: undefined });
  await writer.flush();
  expect(sizes).toEqual([2, 1, 2]);
});
