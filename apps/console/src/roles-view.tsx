/** Roles and users. */
import type { RequestOf } from '@kvstore/client';
import { ConfirmButton, Field, Form, ActionOutcome, ErrorNotice } from './parts/controls.tsx';
import { useAction, useLoaded } from './parts/hooks.ts';
import { PagedTable } from './parts/paged-table.tsx';
import { parsePermissions } from './permissions.ts';
import type { Session } from './session.ts';

const wordsOf = (text = ''): string[] => text.split(/\s+/).filter(Boolean);

function warningsIn(reply: unknown): readonly string[] {
  return (reply as { readonly warnings?: readonly string[] } | undefined)?.warnings ?? [];
}

export function RolesView({ session: { kv } }: { session: Session }) {
  const lists = useLoaded(
    () => Promise.all([kv.call('RoleList', {}), kv.call('UserList', {})]),
    [kv],
  );
  const action = useAction(lists.reload);
  const [{ roles } = {}, { users } = {}] = lists.value ?? [];
  const change = (call: () => Promise<unknown>, notice: string): void =>
    action.run(() => call().then((reply) => [notice, ...warningsIn(reply)].join(' ')));
  /** `UserSet` replaces the whole user, so resend the existing fields that the form does not cover. */
  const setUser = async ({ username = '', roles, password }: Readonly<Record<string, string>>) => {
    const before = (await kv.call('UserList', {})).users?.find(
      (each) => each.username === username,
    );
    const kept = Object.fromEntries(
      Object.entries(before ?? {}).filter(([, value]) => value !== null),
    );
    const user: RequestOf<'UserSet'> = {
      ...kept,
      username,
      roles: wordsOf(roles),
      ...(password && { password }),
    };
    await kv.call('UserSet', user);
  };
  return (
    <>
      <ErrorNotice of={lists.error} />
      {users?.length === 0 && (
        <section class="notice hint">
          <h2>No users are set up</h2>
          <p>
            Save a role with the permissions <code>kvstore:* cluster:* backup:*</code>, then a user
            with that role. Once a user exists, every request needs credentials.
          </p>
        </section>
      )}
      <ActionOutcome of={action} />
      <PagedTable
        noun="roles"
        textsOf={({ permissions }) => permissions}
        title="Roles and their permissions"
        rows={roles}
        idOf={({ name }) => name}
        empty="None."
        columns={[
          ['Role', ({ name }) => name],
          [
            'Permissions',
            ({ permissions = [] }) => <span class="key">{permissions.join(' ')}</span>,
          ],
          [
            'Actions',
            ({ name: role = '' }) => (
              <ConfirmButton
                label="Delete"
                question={`Delete the role ${role}?`}
                onConfirm={() =>
                  change(() => kv.call('RoleDelete', { role }), `${role} was deleted.`)
                }
              />
            ),
          ],
        ]}
      />
      <Form
        onSubmit={({ role = '', permissions }) =>
          change(
            () => kv.call('RoleSet', { role, permissions: parsePermissions(permissions) }),
            `The role ${role} was saved.`,
          )
        }
      >
        <Field label="Role" name="role" required />
        <Field
          label="All permissions"
          name="permissions"
          placeholder="kvstore:* cluster:* backup:*"
          required
        />
        <button>Save role</button>
      </Form>
      <PagedTable
        noun="users"
        textsOf={(user) => user.roles}
        title="Users"
        rows={users}
        idOf={({ username }) => username}
        empty="None."
        columns={[
          ['User', ({ username }) => username],
          ['Roles', ({ roles = [] }) => roles.join(' ')],
          ['Authentication', (user) => user.auth_method],
          ['Key prefix', (user) => user.namespace_prefix || undefined],
          ['Namespaces', ({ namespaces = [] }) => namespaces.join(' ') || 'all'],
          [
            'Actions',
            ({ username = '' }) => (
              <ConfirmButton
                label="Delete"
                question={`Delete the user ${username}?`}
                onConfirm={() =>
                  change(() => kv.call('UserDelete', { username }), `${username} was deleted.`)
                }
              />
            ),
          ],
        ]}
      />
      <Form
        onSubmit={(fields) =>
          change(() => setUser(fields), `The user ${fields['username']} was saved.`)
        }
      >
        <Field label="User" name="username" required />
        <Field label="All roles" name="roles" required />
        <Field label="New password" name="password" type="password" autocomplete="new-password" />
        <button>Save user</button>
      </Form>
    </>
  );
}
