import type { IncomingMessage } from 'node:http';
import { PassThrough } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { IncomingValue } from '@kvstore/service';
import { readValue } from './body.ts';

afterEach(() => jest.useRealTimers());

test('a large value fails after stalling for 30 s, and the rest of it is discarded', async () => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask'] });
  const request = Object.assign(new PassThrough(), { headers: { 'content-length': '1000000' } });
  const { parts } = readValue(request as unknown as IncomingMessage) as IncomingValue;
  const failed = jest.fn();
  parts[Symbol.asyncIterator]().next().catch(failed);
  await jest.advanceTimersByTimeAsync(29_999);
  expect(failed).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(1);
  expect(failed.mock.calls).toMatchObject([[{ failure: { code: 'REQUEST_TIMEOUT' } }]]);
  for (let part = 0; part < 10; part++) request.write(Buffer.alloc(100_000));
  await finished(request.end());
});
