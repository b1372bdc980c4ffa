/** Writes access rules straight into the store of a harness, past the checks of the API. */
import { encodeDocument, type User } from '@kvstore/service';
import type { GatewayHarness } from './gateway-harness.ts';

/** Replaces the rules that the gateway knows. */
export async function storeRules(
  { client, access }: GatewayHarness,
  rules: Parameters<typeof encodeDocument>[0],
): Promise<void> {
  const write = { namespace: 'default', principal: 'test', idempotencyKey: undefined };
  const change = { replaces: access.revision, document: encodeDocument(rules) };
  await client.write({ kind: 'set-access', ...write, ...change }, 60_000);
}

/** `userAuthenticator` compares a password with the stored text. */
export function passwordUser(username: string, role: string, password = 'pw'): User {
  return { username, roles: [role], auth_method: 'password', password_hash: password };
}

/** One user for each role, with the name of that role. */
export function usersOf(roles: readonly { readonly name: string }[], password?: string): User[] {
  return roles.map(({ name }) => passwordUser(name, name, password));
}
