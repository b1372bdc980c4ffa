/**
 * Creates the keyring for a process or thread. The encryption code is loaded only if encryption is
 * configured.
 */
import { type Config, hasEncryption } from '@kvstore/config';
import type { RotatingKeyring } from '@kvstore/encryption';
import type { EventLog } from '@kvstore/lifecycle/logs';

/**
 * Returns undefined if encryption is off. The keyring's timers do not keep the process alive.
 * Throws `StartError` or `KeyUnavailableError`.
 */
export async function openKeyring(
  config: Config,
  log: EventLog,
): Promise<RotatingKeyring | undefined> {
  if (!hasEncryption(config)) return undefined;
  const { openConfiguredKeyring } = await import('./keyring-settings.ts');
  return openConfiguredKeyring(config, log);
}
