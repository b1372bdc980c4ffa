/**
 * Commands for users, roles and rate limits. A password is never passed as an argument, because
 * every process on the machine could read it.
 */
import type { KvClient } from '@kvstore/client';
import { checkGrantedPrefix, folderPrefix } from '@kvstore/client/folders';
import { type Arguments, conflictingOptionsError, UsageError } from '@kvstore/config';
import { DecodeError, decodeLine } from '@kvstore/std';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { isLiteral, LITERAL_OPTION } from '../literal-option.ts';
import type { Row } from '../output.ts';
import { readText } from '../store-token.ts';
import { namedFields } from './partial-set.ts';
import { namespaceArgument } from './quotas.ts';

/** The namespace is a positional argument, like a user name. The default is `--namespace`. */
const setLimit: ClientCommand = {
  name: 'limit set',
  usage: '[NAMESPACE]',
  operations: ['LimitSet'],
  summary: 'Sets the rate limits of a namespace, for all clients together on each gateway',
  details:
    'A limit that you leave out is kept, and none removes one. NAMESPACE defaults to the value of --namespace.',
  options: {
    'requests-per-second': {
      value: 'NUMBER',
      text: 'limit on key reads and writes, per gateway',
    },
    'bytes-per-second': {
      value: 'NUMBER',
      text: 'limit on value bytes written, per gateway',
    },
  },
  async run(session, given) {
    const { kv, output } = session;
    const namespace = namespaceArgument(session, given);
    const rates = rateFields(given);
    if (!Object.values(rates).some(([option]) => given.has(option))) {
      throw new UsageError(
        'pass --requests-per-second, --bytes-per-second or both; the value none removes a limit',
      );
    }
    const request = { namespace, ...namedFields('LimitSet', given, rates) };
    const { limit, ...reply } = await kv.call('LimitSet', request);
    await output.printDocument({ ...withoutUnset(limit), ...reply });
  },
};

function rateFields(given: Arguments) {
  const number = (option: string) => given.number(option);
  return {
    requests_per_second: ['requests-per-second', number],
    bytes_per_second: ['bytes-per-second', number],
  } as const;
}

const setUser: ClientCommand = {
  name: 'user set',
  usage: 'USERNAME',
  operations: ['UserSet'],
  details:
    'An option that you leave out keeps its value. The value none removes the roles, the key prefix or a limit.',
  options: {
    role: { value: 'NAME', text: 'all roles of the user; may be repeated', isRepeatable: true },
    method: {
      value: 'NAME',
      text: 'authentication method: password (the default of a new user), certificate, jwt or ldap',
    },
    'new-password-file': {
      value: 'FILE',
      text: 'file with the new password; - reads standard input',
    },
    'key-prefix': {
      value: 'TEXT',
      text: 'restricts the roles to keys with this prefix; a new prefix holds in the namespace default, unless the user has namespaces',
    },
    ...LITERAL_OPTION,
    'in-namespace': {
      value: 'NAME',
      text: "restricts the roles to this namespace; may be repeated; '*' is all namespaces",
      isRepeatable: true,
    },
    'requests-per-second': { value: 'NUMBER', text: 'limit on requests by this user, per gateway' },
    'bytes-per-second': {
      value: 'NUMBER',
      text: 'limit on value bytes written by this user, per gateway',
    },
    watches: { value: 'NUMBER', text: 'limit on open watches of this user, per gateway' },
  },
  async run({ kv, output }, given) {
    const [username = ''] = given.words;
    const file = given.text('new-password-file');
    const method = given.text('method');
    if (file !== undefined && method !== undefined && method !== 'password') {
      throw conflictingOptionsError('--new-password-file', `--method ${method}`);
    }
    if (given.all('in-namespace').includes('none')) {
      throw new UsageError(
        "--in-namespace does not take none: use --role none for no access, or --in-namespace '*' for all namespaces",
      );
    }
    const fields = namedFields('UserSet', given, {
      roles: ['role', (option) => given.all(option)],
      namespace_prefix: ['key-prefix', (option) => given.text(option)],
      namespaces: ['in-namespace', (option) => given.all(option)],
      ...rateFields(given),
      watches: ['watches', (option) => given.number(option)],
    });
    const request = {
      username,
      ...fields,
      ...(method !== undefined && { auth_method: method }),
      ...(file !== undefined && { password: await readPassword(file) }),
    };
    const prefix = given.text('key-prefix');
    if (!isLiteral(given, 'key-prefix') && prefix !== undefined && prefix !== 'none')
      await checkNewPrefix(kv, username, prefix);
    const { user, ...reply } = await kv.call('UserSet', request);
    await output.printDocument({ ...withoutUnset(user), ...shownNamespaces(user), ...reply });
  },
};

/** A script may repeat the prefix that a user already has. */
async function checkNewPrefix(kv: KvClient, username: string, prefix: string): Promise<void> {
  if (folderPrefix(prefix) === prefix) return;
  const { users = [] } = await kv.call('UserList', {});
  const user = users.find((each) => each.username === username);
  if (user?.namespace_prefix !== prefix) checkGrantedPrefix(prefix);
}

/** An empty list means all namespaces, and would be misread as none. */
function shownNamespaces({
  namespaces = [],
}: { readonly namespaces?: readonly string[] } = {}): Row {
  return { namespaces: namespaces.length > 0 ? namespaces : ['*'] };
}

/** A limit of 0 is no limit, and would be misread. */
function withoutUnset(fields: object = {}): Row {
  return Object.fromEntries(Object.entries(fields).filter(([, each]) => each !== 0 && each !== ''));
}

/** Rejects an empty password, which the store would read as "keep the password". */
async function readPassword(file: string): Promise<string> {
  const password =
    file === '-' ? await readPasswordFromStdin() : await readText(file, 'the password', decodeLine);
  const source = file === '-' ? 'standard input' : file;
  if (password === '') throw new UsageError(`${source} has no password`);
  if (!/[\r\n]/.test(password)) return password;
  throw new UsageError(
    `${source} has more than one line: a password is one line, with no blank line after it`,
  );
}

async function readPasswordFromStdin(): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of process.stdin) chunks.push(chunk as Buffer);
  try {
    return decodeLine(Buffer.concat(chunks));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new UsageError(`cannot use the password on standard input: ${error.message}`);
  }
}

const deleteUser: ClientCommand = {
  name: 'user delete',
  usage: 'USERNAME',
  operations: ['UserDelete'],
  async run({ kv, output }, { words: [username = ''] }) {
    const { warnings = [], ...reply } = await kv.call('UserDelete', { username });
    await output.printDocument(reply);
    for (const warning of warnings) notice(`warning: ${warning}`);
  },
};

const listUsers: ClientCommand = {
  name: 'user list',
  usage: '',
  operations: ['UserList'],
  async run({ kv, output }) {
    const { users = [] } = await kv.call('UserList', {});
    await output.printRows(users.map((user): Row => ({ ...user, ...shownNamespaces(user) })));
  },
};

const listRoles: ClientCommand = {
  name: 'role list',
  usage: '',
  operations: ['RoleList'],
  async run({ kv, output }) {
    const { roles: all = [] } = await kv.call('RoleList', {});
    await output.printRows(all.map((role): Row => ({ ...role })));
  },
};

const setRole: ClientCommand = {
  name: 'role set',
  usage: 'ROLE PERMISSION…',
  operations: ['RoleSet'],
  details:
    'Permissions: kvstore:read, kvstore:write, kvstore:create (only new keys), kvstore:list, kvstore:history (lets guests and people with rights by claims read back more than two minutes), cluster:read, cluster:write, cluster:access (users and roles), backup:read, backup:write.\n' +
    'kvstore:* grants every permission of a service, and kvstore:read:app:* is for keys that begin with app:. Quote the *.\n' +
    'kvstore:*:users/${sub}/* gives each person a folder named after a claim of their login. Use single quotes, or the shell replaces ${sub}.',
  async run({ kv, output }, { words: [role = '', ...permissions] }) {
    const { warnings = [], ...reply } = await kv.call('RoleSet', { role, permissions });
    await output.printDocument(reply);
    for (const warning of warnings) notice(`warning: ${warning}`);
  },
};

export const userCommands: readonly ClientCommand[] = [
  setUser,
  deleteUser,
  listUsers,
  listRoles,
  setRole,
  setLimit,
];
