/**
 * Tests the master key once before any process starts. With a bad key, every process would fail and
 * be restarted forever.
 */
import type { Config } from '@kvstore/config';
import { FEATURE_OPTIONS, type FeatureConfig } from '@kvstore/features/options';
import { asStartError, StartError } from '@kvstore/lifecycle';
import { configureOutbound, openKeyring } from '@kvstore/process';

/** Throws `StartError`. */
export async function checkEncryption(
  config: Config & FeatureConfig,
  hasBackups: boolean,
): Promise<void> {
  if (hasBackups && config.backupKey === undefined) {
    throw new StartError(
      'CONFIGURATION',
      'the data is encrypted, and without backup_key its backups would be plain text',
      'Generate a key with `(umask 077; openssl rand -base64 32 > backup.key)`, keep it out of git, and set KVSTORE_BACKUP_KEY_FILE=backup.key.',
    );
  }
  configureOutbound(FEATURE_OPTIONS, config, {
    event: (_level, message) => void process.stderr.write(`kvstore: ${message}\n`),
  });
  try {
    (await openKeyring(config, { event: () => undefined }))?.close();
  } catch (error) {
    throw asStartError(error) ?? error;
  }
}
