/**
 * Keeps a copy of the old cluster's secret next to the path of the new one. Without
 * `audit.key_file`, audit records are signed with a key that is derived from it, and `kvstore audit
 * verify` looks for it there. No process of the new cluster reads it.
 */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { FORMER_SECRET_MARK } from '@kvstore/config';
import { copyDurably, ownAs } from './private-copy.ts';

const SECRET = 'cluster-secret';

/** Idempotent, even after the secret was moved aside. The caller syncs the folder. */
export function keepFormerSecret(dataDir: string, newClusterId: string): void {
  const secret = join(dataDir, SECRET);
  if (!existsSync(secret)) return;
  const copy = formerSecretPath(dataDir, newClusterId);
  rmSync(copy, { force: true });
  copyDurably(secret, copy);
  ownAs(secret, copy, false);
}

export function formerSecretPath(dataDir: string, newClusterId: string): string {
  return join(dataDir, `${SECRET}${FORMER_SECRET_MARK}${newClusterId.slice(0, 8)}`);
}
