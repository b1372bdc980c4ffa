/**
 * Keeps a copy of the old cluster's secret next to the new secret. Without `audit.key_file`, audit
 * records are signed with a key derived from the cluster secret, so `kvstore audit verify` needs
 * this copy for older records. The new cluster never reads the copy.
 */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { FORMER_SECRET_INFIX } from '@kvstore/config';
import { copyDurably, copyOwnership } from './private-copy.ts';

const SECRET = 'cluster-secret';

/**
 * Safe to repeat: if recovery has already moved the secret away, the existing copy is kept. The
 * caller must fsync `dataDir`.
 */
export function keepFormerSecret(dataDir: string, newClusterId: string): void {
  const secret = join(dataDir, SECRET);
  if (!existsSync(secret)) return;
  const copy = formerSecretPath(dataDir, newClusterId);
  rmSync(copy, { force: true });
  copyDurably(secret, copy);
  copyOwnership(secret, copy, /* isRecursive */ false);
}

export function formerSecretPath(dataDir: string, newClusterId: string): string {
  return join(dataDir, `${SECRET}${FORMER_SECRET_INFIX}${newClusterId.slice(0, 8)}`);
}
