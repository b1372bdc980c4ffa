/**
 * etcd's Auth service, limited to logging in. Users and roles come from the store. A login returns
 * an encrypted token, which carries a proof of the login: a password id, an LDAP session, or the
 * password itself.
 */
import { orThrow } from '@kvstore/contract';
import { ANONYMOUS, type Authenticator, type OperationContext } from '@kvstore/service';
import { EtcdErrors } from './errors.ts';
import { historyOf } from './kv/history.ts';
import type { AuthenticateRequest } from './messages.ts';
import type { EtcdRegistry } from './registry.ts';
import type { LoginProof } from './tokens.ts';

export function serveAuth(registry: EtcdRegistry): void {
  const { keyspace, tokens } = registry;
  // The store may have users that this gateway does not know yet, so authentication could wrongly
  // seem disabled. The function therefore reads from the store first, which refreshes the gateway's
  // access rules. If the rules now have users, `context.client` verifies the credentials, and its
  // `principal` is no longer anonymous.
  const readAuthStatus = async (context: OperationContext) => {
    const history = await historyOf(keyspace, context, keyspace.serializableReadOptions);
    const header = keyspace.header(history.currentRevision);
    // Callers are anonymous only while authentication is disabled.
    return { header, enabled: context.client.principal !== ANONYMOUS.principal };
  };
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
 * user's password, or else an LDAP session. Without either, returns `login` itself.
 */
async function proofOf(
  login: AuthenticateRequest,
  { client }: OperationContext,
  { ldapSessions }: Authenticator,
): Promise<LoginProof> {
  // `mapped` is set for a caller who is not a user of the store, and gets roles from groups.
  const { principal, passwordId, mapped } = client.caller;
  if (passwordId !== undefined) return { name: principal, passwordId };
  if (ldapSessions === undefined) return login;
  const session = await ldapSessions.open({
    username: mapped?.sourceName ?? principal,
    password: login.password,
    isMapped: mapped !== undefined,
  });
  return orThrow(session);
}
