/**
 * Decides whether a gateway is closed: it cannot ask for credentials, and may not serve without.
 *
 * Invariant: a gateway serves everybody only if both of these hold.
 *   1. The store is not marked as needing credentials, or `open_access` overrides the mark.
 *   2. Only this machine reaches the gateway, or `isolated_network` says so.
 */
import type { Config } from '@kvstore/config';
import { failure, type Failure } from '@kvstore/contract';
import { StartError } from '@kvstore/lifecycle';
import { isLoopback, manualPage } from '@kvstore/std';
import type { Rules } from '../rights/rules.ts';

export interface ProtectionSettings {
  /** Whether the configuration requires credentials, even in a store without users. */
  readonly hasCredentials: boolean;
  /** The option `open_access`. */
  readonly hasOpenAccess: boolean;
  /** The option `host`, if other machines may reach it. */
  readonly exposedHost: string | undefined;
}

export interface Closure {
  readonly cause: string;
  readonly remedy: string;
  /** The answer to every request. It is an outage, so that clients try their next gateway. */
  readonly failure: Failure;
}

const MARKED = closure(
  'this store needs credentials, and this gateway is configured without any',
  'Set auth_token_file (a new token works, too), or the tls.client_auth or group_roles that the store had. To let everybody in, start once with KVSTORE_OPEN_ACCESS=true.',
);
const EXPOSED_REMEDY = `Set auth_token_file, as ${manualPage('operate/security')} shows. If only trusted clients can reach the ports, set KVSTORE_ISOLATED_NETWORK=true instead.`;

/** Throws `StartError`. */
export function protectionSettings(
  { host, isolatedNetwork, openAccess }: Pick<Config, 'host' | 'isolatedNetwork' | 'openAccess'>,
  hasCredentials: boolean,
): ProtectionSettings {
  const hasOpenAccess = openAccess === 'true';
  // A forgotten `open_access` would open the store on the day that its credentials get lost.
  if (hasOpenAccess && hasCredentials) {
    throw new StartError(
      'CONFIGURATION',
      'open_access lets everybody in, but auth_token_file, tls.client_auth, group_roles or guest.roles restricts access',
      'Remove open_access to keep the store protected, or the other option to open it.',
    );
  }
  const isExposed = !isLoopback(host) && isolatedNetwork !== 'true';
  return { hasCredentials, hasOpenAccess, exposedHost: isExposed ? host : undefined };
}

/** `rules` may lack the store's users until `areRulesKnown`. Returns undefined if the gateway serves. */
export function closureOf(
  { hasCredentials, hasOpenAccess, exposedHost }: ProtectionSettings,
  rules: Rules,
  areRulesKnown: boolean,
): Closure | undefined {
  if (hasCredentials || rules.hasUsers) return undefined;
  if (rules.needsCredentials && !hasOpenAccess) return MARKED;
  if (exposedHost === undefined) return undefined;
  if (areRulesKnown) {
    const cause = `without credentials, whoever reaches ${exposedHost} could read and change everything`;
    return closure(cause, EXPOSED_REMEDY);
  }
  return closure(
    `this gateway listens on ${exposedHost} without credentials of its own, and cannot read the store's users yet`,
    `If the store has users, retry. Otherwise it needs a token. ${EXPOSED_REMEDY}`,
  );
}

function closure(cause: string, remedy: string): Closure {
  const detail = `Nothing is served here: ${cause}. ${remedy}`;
  return { cause, remedy, failure: failure('UNAVAILABLE', detail) };
}
