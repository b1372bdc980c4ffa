/**
 * An authenticator for the users in the access rules. Passwords are stored in plain text, because
 * hashing is slow.
 */
import { GatewayAuthenticator, type Verifiers, type TokenAuthenticator } from '@kvstore/service';
import type { GatewayHarness } from './gateway-harness.ts';

export function userAuthenticator(
  { access }: Pick<GatewayHarness, 'access'>,
  more: Partial<Verifiers> & { readonly tokens?: TokenAuthenticator } = {},
): GatewayAuthenticator {
  const { tokens, ...verifiers } = more;
  return new GatewayAuthenticator({
    access,
    tokens,
    verifiers: {
      password: async (_username, password, hash) => password === hash,
      ldap: undefined,
      jwt: undefined,
      ...verifiers,
    },
  });
}
