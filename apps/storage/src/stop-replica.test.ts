import { DiskError, type DiskErrorCode } from '@kvstore/std';
import { stopReplica } from './stop-replica.ts';

function stop(code: DiskErrorCode, lines: string[]): Promise<void> {
  const replica = { stop: () => Promise.reject(new DiskError(code, 'why')) };
  return stopReplica(replica, { event: (level) => void lines.push(level) });
}

test('a full disk allows a clean stop, but a broken disk does not', async () => {
  const lines: string[] = [];
  await stop('DISK_FULL', lines);
  expect(lines).toEqual(['warn']);
  await expect(stop('IO', lines)).rejects.toMatchObject({ code: 'IO' });
  expect(lines).toHaveLength(1);
});
