import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { directoryForEachTest } from '../../../test/support/test-directory.ts';
import { UnfinishedEntries } from './unfinished-entries.ts';

const MIB = 1024 ** 2;
const directory = directoryForEachTest();

function start(durableIndex = 6) {
  const reports: unknown[] = [];
  const log: EventLog = { event: (_level, _message, fields) => void reports.push(fields) };
  const monitor = new UnfinishedEntries(directory.path, 512 * MIB, log);
  monitor.reportCrashes('node-1', durableIndex);
  return { monitor, reports, wantsEstimate: monitor.beforeApply(durableIndex + 1) };
}

test('the third start names the heavy entry and the memory for it, until the entry is durable', () => {
  const first = start();
  expect(readdirSync(directory.path)).toEqual([]);
  first.monitor.onHeavyWork(24 * MIB);
  first.monitor.onHeavyWork(48 * MIB);
  const second = start();
  expect([first.wantsEstimate, second.wantsEstimate, second.reports]).toEqual([false, true, []]);
  second.monitor.onHeavyWork(300 * MIB);
  second.monitor.onHeavyWork(24 * MIB);
  expect(start().reports).toMatchObject([
    { index: 7, remedy: expect.stringContaining('1792 MiB') },
  ]);
  expect([start(7).reports, readdirSync(directory.path)]).toEqual([[], []]);
});

test('an entry that throws twice is reported with its error', () => {
  start().monitor.onApplyFailed(new Error('broken'));
  start().monitor.onApplyFailed(new Error('broken'));
  expect(start().reports).toMatchObject([{ index: 7, cause: 'Error: broken' }]);
});

test.each(['', 'null', '{"format":1,"entries":[{"attempts":5}]}'])(
  'the damaged file %j does not prevent startup',
  (text) => {
    writeFileSync(join(directory.path, 'unfinished-entries.json'), text);
    expect(start().reports).toEqual([]);
  },
);
