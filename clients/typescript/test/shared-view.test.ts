/** A shared view over a GraphQL client that the test scripts. */
import { resuming, sharedView } from '@kvstore/client/graphql';
import type { Sink } from '../src/live/graphql/resuming-subscription.ts';

const query = 'subscription ($from: BigInt) { watch(fromRevision: $from) { revision } }';
const watch = {
  revision: 1,
  snapshot: { first: true, last: true },
  events: [{ type: 'PUT', key: 'a' }],
};

test.each([
  [{ code: 4403, reason: 'Forbidden' }, 0],
  [{ code: 4401, reason: 'Unauthorized' }, 0],
  [Object.assign(new Error('refused'), { response: { status: 401 } }), 0],
  [Object.assign(new Error('refused'), { response: { status: 403 } }), 0],
  [[{ message: 'denied', extensions: { code: 'PERMISSION_DENIED' } }], 0],
  [{ code: 4400, reason: 'Bad request' }, 1],
])('a view that fails with %j keeps %i entries', async (refusal, count) => {
  const subscribe = (_payload: unknown, sink: Sink) => {
    queueMicrotask(() => {
      sink.next({ data: { watch } });
      sink.error(refusal);
    });
    return () => undefined;
  };
  const client = resuming((_options: object) => ({ subscribe, dispose: () => undefined }), {});
  const view = sharedView(client, { query });
  const failed = Promise.withResolvers<void>();
  const unsubscribe = view.subscribe(() => {
    if (view.getSnapshot().status === 'failed') failed.resolve();
  });
  await failed.promise;
  expect(view.getSnapshot().entries).toHaveLength(count);
  unsubscribe();
});
