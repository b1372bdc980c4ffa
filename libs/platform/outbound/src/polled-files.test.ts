import { eventually } from '@kvstore/testing';
import { PolledFiles } from './polled-files.ts';

const HOUR_MS = 3_600_000;

afterEach(() => Reflect.deleteProperty(performance, 'now'));

test('a read is reported as hanging only if it outlasts the poll after a pause', async () => {
  const files = new PolledFiles({
    parse: (read) => read(import.meta.filename),
    onFault: () => undefined,
    pollMs: HOUR_MS / 4,
  });
  files.poll();
  const now = performance.now.bind(performance);
  performance.now = () => now() + HOUR_MS;
  files.poll();
  expect(files.fault).toBeUndefined();
  files.poll();
  expect(files.fault).toContain('takes more than 5 s');
  await eventually('the read ends', () => files.fault === undefined);
});
