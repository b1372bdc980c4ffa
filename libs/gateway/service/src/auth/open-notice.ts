/**
 * Warns at startup and in `/readyz?verbose` if other machines can reach a store that does not
 * require credentials.
 */
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { HealthRegistry } from '@kvstore/process';
import { crash, isLoopback, manualPage } from '@kvstore/std';
import type { Authenticator } from './authenticator.ts';

interface Parts {
  readonly authenticator: Pick<Authenticator, 'isOpen'>;
  readonly host: string;
  /** The operator has stated that no other machine reaches `host`, so the log line is not a warning. */
  readonly isIsolated: boolean;
  readonly log: EventLog;
  readonly health: HealthRegistry;
  /** Resolves when the gateway knows whether the store has users. */
  readonly known: Promise<void>;
}

export function warnIfOpen({ authenticator, host, isIsolated, log, health, known }: Parts): void {
  if (isLoopback(host)) return;
  const warning = `whoever reaches ${host} may read and change everything`;
  const remedy = `create users, or set auth_token_file to a file with a token, as ${manualPage('operate/security')} says`;
  health.addNote('access', () => (authenticator.isOpen ? `${warning}: ${remedy}` : undefined));
  known
    .then(() => {
      if (authenticator.isOpen) log.event(isIsolated ? 'info' : 'warn', warning, { remedy });
    })
    .catch(crash);
}
