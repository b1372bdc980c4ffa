/** Sends a 0.2.0 gateway the time series requests that it does not know. */
import { KvClient } from '@kvstore/client';
import { NodeProcess } from '../support/node-process.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { releasedNode } from './fixtures.ts';

const directory = directoryForEachTest();

test('0.2.0 takes samples without a time, and refuses a descending read and a range to delete', async () => {
  const program = releasedNode('2176e1d4');
  const { rest } = await NodeProcess.start({ dataDir: directory.path, program });
  const series = new KvClient(rest, { timeout: '60s' }).series('s');
  await series.append([{ value: 1 }, { value: 2 }]);
  await expect(series.latest()).rejects.toThrow('reverse');
  await expect(series.deleteRange({ from: 1 })).rejects.toThrow('upgrade the gateway');
  expect(await Array.fromAsync(series.read(), ({ value }) => value)).toEqual([1, 2]);
}, 120_000);
