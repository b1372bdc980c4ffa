/** The initial roles and users of a new store, from the configuration. */
import { decodeJson, FieldError, operationOf } from '@kvstore/api';
import type { Config } from '@kvstore/config';
import { isPasswordHash } from '@kvstore/identity/password-hash';
import { StartError } from '@kvstore/lifecycle';
import { manualPage } from '@kvstore/std';
import { type AccessDocument, documentFault, type Role, type User } from './access-document.ts';
import { assignsRoles, lockoutOf, type LoginConfig, loginsOf } from './logins.ts';
import { storedRole } from './written-role.ts';

type Settings = Pick<Config, 'roles' | 'users' | 'authTokenFile'> & LoginConfig;

/** These fields are kept even when empty. All others are dropped if they have their default. */
const REQUIRED: ReadonlySet<string> = new Set(['username', 'roles', 'auth_method']);

/** Returns undefined if the configuration has neither roles nor users. Throws `StartError`. */
export function initialRules(config: Settings): AccessDocument | undefined {
  const { roles, users } = config;
  if (roles === undefined && users === undefined) return undefined;
  const document = {
    roles: listOf<Role>('RoleList', 'roles', roles).map(storedRole),
    users: usersOf(users),
  };
  const passwordUser = document.users.find(
    (user) => isPassword(user.auth_method) && user.password_hash === undefined,
  );
  if (passwordUser !== undefined) {
    throw refused(
      `the user ${passwordUser.username} of the configuration has auth_method password, and a configuration has no passwords`,
      'Begin with an administrator that has another auth_method, and create this user with `kvstore user set`.',
    );
  }
  const fault = documentFault(document);
  if (fault !== undefined) {
    throw refused(`the access rules of the configuration cannot be used: ${fault}`);
  }
  refuseLockout(document, config);
  return document;
}

/** The API has no field for the hash of a password, so its codec decodes only the other fields. */
function usersOf(given: Config['users'] = []): readonly User[] {
  const fields = given.map(({ password_hash: _, ...others }) => others);
  return listOf<User>('UserList', 'users', fields)
    .map(withoutDefaults)
    .map((user, place) => {
      const hash = given[place]?.['password_hash'];
      if (hash === undefined) return user;
      if (typeof hash === 'string' && isPasswordHash(hash)) {
        return { ...user, auth_method: user.auth_method || 'password', password_hash: hash };
      }
      throw refused(
        `the password_hash of the user ${user.username} is not one that \`kvstore configure --secure\` has written`,
      );
    });
}

/** The method defaults to a password, as in `kvstore user set`. */
function isPassword(method: string): boolean {
  return method === 'password' || method === '';
}

/** Refuses rules under which nobody could administer the store. */
function refuseLockout(document: AccessDocument, config: Settings): void {
  const logins = loginsOf(config);
  const isOpen = document.users.length === 0 && !assignsRoles(logins);
  if (isOpen || config.authTokenFile !== undefined) return;
  const lockout = lockoutOf(document, logins);
  if (lockout === undefined) return;
  if (lockout.kind === 'no-administrator') {
    throw refused(
      'no user or group of the configuration has a role with the permission cluster:access',
      'Give it to one of them, or set auth_token_file.',
    );
  }
  throw refused(
    `no administrator of the configuration can log in without ${lockout.options}`,
    `Set ${lockout.options} or auth_token_file.`,
  );
}

/** Decodes with the codec of the API, so that names and types are checked in the same way. */
function listOf<Item>(
  operation: 'RoleList' | 'UserList',
  name: 'roles' | 'users',
  items: Config['roles'] = [],
): readonly Item[] {
  try {
    const decoded = decodeJson(operationOf(operation).reply, { [name]: items });
    return (decoded as unknown as Readonly<Record<string, readonly Item[]>>)[name] ?? [];
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    throw refused(`${name} of the configuration: ${error.message}`);
  }
}

function withoutDefaults<Item extends object>(item: Item): Item {
  const isGiven = (value: unknown): boolean =>
    value !== '' && value !== 0 && !(Array.isArray(value) && value.length === 0);
  const given = Object.entries(item).filter(
    ([name, value]) => REQUIRED.has(name) || isGiven(value),
  );
  return Object.fromEntries(given) as Item;
}

function refused(
  message: string,
  remedy = `See ${manualPage('operate/security')} for the form.`,
): StartError {
  return new StartError('CONFIGURATION', message, remedy);
}
