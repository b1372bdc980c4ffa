/** The file store of the nats-servers must have room for the configured size of the archive. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileStoreBytes } from './file-store.ts';

const MB = 1024 ** 2;

test('the file store is twice the archive size, whether set by variable, by file or by default', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kvstore-file-store-'));
  const file = join(directory, 'kvstore.yaml');
  writeFileSync(file, 'event_log_size: 100MB\n');
  try {
    expect(await fileStoreBytes({})).toBe(1024 * MB);
    expect(await fileStoreBytes({ KVSTORE_EVENT_LOG_SIZE: '64MB' })).toBe(128 * MB);
    expect(await fileStoreBytes({ KVSTORE_CONFIG: file })).toBe(200 * MB);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('an unreadable configuration is left for the processes to report', async () => {
  expect(await fileStoreBytes({ KVSTORE_EVENT_LOG_SIZE: 'much' })).toBe(1024 * MB);
});
