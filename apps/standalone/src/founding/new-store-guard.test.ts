import type { OtherStoreAlarm, ServiceStart } from '@kvstore/process';
import type { ClusterCallListener } from './cluster-calls.ts';
import { NewStoreGuard } from './new-store-guard.ts';

test('a store whose replay does not end opens its ports, and does not yield when a cluster contacts it', async () => {
  const stops: string[] = [];
  const shutdown = { add: () => undefined, run: (reason: string) => stops.push(reason) };
  const calls = {
    remainingListenMs: 0,
    recentCall: { from: 'node-2', to: 'node-1', address: '10.0.0.2' },
  };
  const guard = new NewStoreGuard(
    { shutdown } as unknown as ServiceStart,
    calls as ClusterCallListener,
  );
  guard.watchForCalls(() => 'replaying', {} as OtherStoreAlarm);
  await guard.untilSafeToServe();
  expect(stops).toEqual([]);
});
