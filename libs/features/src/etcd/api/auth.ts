/** Of etcd's service Auth, only logging in. Users and roles are those of the store. */
import { ANONYMOUS, type OperationContext } from '@kvstore/service';
import { EtcdErrors } from './errors.ts';
import { historyOf } from './kv/history.ts';
import type { EtcdRegistry } from './registry.ts';

/** From this feature level on, every gateway accepts tokens without a password. */
const PASSWORD_ID_LEVEL = 22;

export function serveAuth(registry: EtcdRegistry): void {
  const { keyspace, tokens } = registry;
  // Why a read: the store may have users that this gateway has not heard of.
  const statusFor = async (context: OperationContext) => ({
    header: keyspace.header((await historyOf(keyspace, context, keyspace.serializable)).present),
    enabled: context.client.principal !== ANONYMOUS.principal,
  });
  registry.unary('AuthStatus', (_, context) => statusFor(context));
  // The login in the request was the credentials of this call.
  registry.unary('Authenticate', async (login, context) => {
    const { header, enabled } = await statusFor(context);
    if (!enabled) return EtcdErrors.authNotEnabled;
    const { caller, featureLevel } = context.client;
    const passwordId = featureLevel >= PASSWORD_ID_LEVEL ? caller.passwordId : undefined;
    const proof = passwordId === undefined ? login : { name: caller.principal, passwordId };
    return { header, token: tokens.issue(proof) };
  });
}
