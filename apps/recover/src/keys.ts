/** The keyring of `kvstore recover`, from the same options as that of a node. */
import { loadConfig, processSources } from '@kvstore/config';
import type { Keyring } from '@kvstore/encryption';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { configureOutbound, openKeyring } from '@kvstore/process';
import { assert } from '@kvstore/std';

/** Other variables are no concern of this command, and must not stop it. */
const VARIABLES = /^(KVSTORE_(ENCRYPTION|OUTBOUND)_|KVSTORE_CONFIG$|(?!KVSTORE_))/;

/** Undefined: no encryption key is set. Throws `StartError` or `KeyUnavailableError`. */
export async function keyringFor(argv: readonly string[]): Promise<Keyring | undefined> {
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => VARIABLES.test(name)),
  );
  const outcome = await loadConfig({ ...processSources(), argv, env });
  assert(outcome.kind === 'config', 'only flags with a value are passed on');
  const log: EventLog = {
    event: (_level, message) => void process.stderr.write(`kvstore: ${message}\n`),
  };
  configureOutbound(outcome.config, log);
  return openKeyring(outcome.config, log);
}
