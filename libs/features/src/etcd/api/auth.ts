/** etcd's Auth service, limited to logging in. Users and roles come from the store. */
import { orThrow } from '@kvstore/contract';
import { ANONYMOUS, type Authenticator, type OperationContext } from '@kvstore/service';
import { LEASE_IMPORT_LEVEL } from '@kvstore/state-machine';
import { EtcdErrors } from './errors.ts';
import { historyOf } from './kv/history.ts';
import type { AuthenticateRequest } from './messages.ts';
import type { EtcdRegistry } from './registry.ts';
import type { Proof } from './tokens.ts';

/**
 * From this feature level on, every gateway accepts tokens that contain a password id instead of
 * the password itself. The id changes with the password, and does not reveal it.
 */
const PASSWORD_ID_LEVEL = 22;

export function serveAuth(registry: EtcdRegistry): void {
  const { keyspace, tokens } = registry;
  // Reads from the store before it checks whether authentication is enabled. The store may have
  // users that this gateway does not know yet, and the read brings the gateway up to date.
  const readAuthStatus = async (context: OperationContext) => ({
    header: keyspace.header(
      (await historyOf(keyspace, context, keyspace.serializableReadOptions)).present,
    ),
    // Callers are anonymous only while authentication is disabled.
    enabled: context.client.principal !== ANONYMOUS.principal,
  });
  registry.unary('AuthStatus', (_, context) => readAuthStatus(context));
  // The password is not checked here: the call pipeline has already verified the login in this
  // request.
  registry.unary('Authenticate', async (login, context) => {
    const { header, enabled } = await readAuthStatus(context);
    if (!enabled) return EtcdErrors.authNotEnabled;
    return { header, token: tokens.issue(await proofOf(login, context, registry.authenticator)) };
  });
}

/**
 * Chooses the credential that the encrypted token carries: a password id if the store holds the
 * user's password, or else an LDAP session. While older gateways may not understand these forms,
 * returns `login` itself, which contains the password.
 */
async function proofOf(
  login: AuthenticateRequest,
  { client }: OperationContext,
  { ldapSessions }: Authenticator,
): Promise<Proof> {
  // `mapped` is set for a caller who is not a user of the store, and gets roles from groups.
  const { principal, passwordId, mapped } = client.caller;
  if (passwordId !== undefined) {
    return client.featureLevel < PASSWORD_ID_LEVEL ? login : { name: principal, passwordId };
  }
  // Tokens with an LDAP session have nothing to do with lease imports. The two features only share
  // a feature level, hence the constant's name.
  if (ldapSessions === undefined || client.featureLevel < LEASE_IMPORT_LEVEL) return login;
  const session = await ldapSessions.open({
    username: mapped?.sourceName ?? principal,
    password: login.password,
    isMapped: mapped !== undefined,
  });
  return orThrow(session);
}
