/** Creates the authenticator from the configuration. */
import type { KvCluster } from '@kvstore/cluster-client';
import type { Config } from '@kvstore/config';
import type { GatewayThread, Shutdown } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { reloadOnChange, SecretMonitor } from '@kvstore/process';
import type { Access } from '../access/access.ts';
import { type LoginConfig, loginsOf } from '../access/logins.ts';
import type { Authenticator } from './authenticator.ts';
import { GatewayAuthenticator } from './gateway-authenticator.ts';
import { openVerifiers, type VerifierConfig } from './open-verifiers.ts';
import { readTokens } from './token-file.ts';
import { TokenAuthenticator } from './token-authenticator.ts';

interface Parts {
  readonly log: EventLog;
  readonly shutdown: Shutdown;
  readonly access: Access;
  /** Required for LDAP sessions. */
  readonly client?: KvCluster;
  readonly thread?: GatewayThread | undefined;
  /** How often credential files are checked for changes. */
  readonly lookMs?: number;
}

/** Throws `StartError` if a token, an issuer or a directory is configured but cannot be used. */
export async function openAuthenticator(
  config: Pick<Config, 'authTokenFile'> & VerifierConfig & LoginConfig,
  parts: Parts,
): Promise<Authenticator> {
  const { access, thread } = parts;
  const tokens = await openTokenAuthenticator(config.authTokenFile, parts);
  const logins = loginsOf(config);
  const open = () => openVerifiers(config, parts, logins);
  // With several gateway threads, only the main thread calls `open`. The other threads forward
  // their checks to its verifiers.
  let verifiers;
  if (thread === undefined) {
    verifiers = await open();
  } else {
    const { shareVerifiers } = await import('../threads/shared-verifiers.ts');
    verifiers = await shareVerifiers(thread, open);
  }
  return new GatewayAuthenticator({ access, tokens, verifiers, logins });
}

async function openTokenAuthenticator(
  path: string | undefined,
  { log, shutdown, lookMs, thread }: Parts,
): Promise<TokenAuthenticator | undefined> {
  if (path === undefined) return undefined;
  const initialTokens = await readTokens(path);
  const authenticator = new TokenAuthenticator(initialTokens);
  const currentFault = reloadOnChange({
    paths: [path],
    first: initialTokens,
    read: () => readTokens(path),
    isSame: (one, other) => one.join('\n') === other.join('\n'),
    onChange: (tokens) => authenticator.replaceTokens(tokens),
    onAppliedByAllThreads: (tokens) => {
      const valid = tokens.length === 1 ? 'one token is valid' : 'two tokens are valid';
      log.event('info', `auth_token_file has changed: ${valid}`, { path });
    },
    unusable: 'auth_token_file cannot be used: keeping the current tokens',
    log,
    shutdown,
    lookMs,
    thread,
  });
  SecretMonitor.include(path, currentFault, log);
  return authenticator;
}
