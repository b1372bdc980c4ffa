/** A store with the optional features that have metrics of their own: encryption, audit, quotas, sinks and mirrors. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '@kvstore/testing';

/** The variables that turn the features on. Their files go into `folder`. */
export async function optionalFeatures(folder: string): Promise<Record<string, string>> {
  const keyFile = join(folder, 'master.key');
  writeFileSync(keyFile, randomBytes(32));
  return {
    KVSTORE_ENCRYPTION_KEY_FILE: keyFile,
    KVSTORE_AUDIT_DESTINATIONS: JSON.stringify([{ type: 'file', path: join(folder, 'audit') }]),
    KVSTORE_MIRROR_PEER: `http://127.0.0.1:${await freePort()}`,
    KVSTORE_SINK_DESTINATIONS: JSON.stringify([
      {
        name: 'hook',
        type: 'webhook',
        url: `http://127.0.0.1:${await freePort()}`,
        secret: `whsec_${randomBytes(32).toString('base64')}`,
      },
    ]),
  };
}

/**
 * Uses each feature once, because the metrics of requests, indexes, quotas and sinks appear only
 * after first use.
 */
export async function useOptionalFeatures(url: string): Promise<void> {
  const put = (path: string, body: string) =>
    fetch(`${url}/api/v1/${path}`, { method: 'PUT', body });
  await put('keys/a', 'a');
  await put('admin/indexes/team', '{"fields":["tag:team"]}');
  await put('admin/quotas/default', '{"keys":9}');
  await put('admin/sinks/all', '{"destination":"hook"}');
}
