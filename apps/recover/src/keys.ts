/** Opens the keyring for `kvstore recover`, using the same options as a node. */
import { loadConfig, processSources } from '@kvstore/config';
import type { Keyring } from '@kvstore/encryption';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { configureOutbound, openKeyring } from '@kvstore/process';
import { assert } from '@kvstore/std';

/**
 * Selects the environment variables to pass to the configuration loader: the encryption, outbound
 * and config file options, and everything outside `KVSTORE_`. Other options are dropped, so that an
 * invalid one cannot fail this command.
 */
function isNeededVariable(name: string): boolean {
  if (!name.startsWith('KVSTORE_')) return true;
  return name === 'KVSTORE_CONFIG' || /^KVSTORE_(ENCRYPTION|OUTBOUND)_/.test(name);
}

/** Returns undefined if no encryption key is set. Throws `StartError` or `KeyUnavailableError`. */
export async function keyringFor(argv: readonly string[]): Promise<Keyring | undefined> {
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => isNeededVariable(name)),
  );
  const outcome = await loadConfig(FEATURE_OPTIONS, { ...processSources(), argv, env });
  assert(outcome.kind === 'config', 'the arguments must contain only flags with a value');
  const log: EventLog = {
    event: (_level, message) => void process.stderr.write(`kvstore: ${message}\n`),
  };
  configureOutbound(FEATURE_OPTIONS, outcome.config, log);
  return openKeyring(outcome.config, log);
}
