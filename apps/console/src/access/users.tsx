/** The table of users, and the form that creates one. */
import { ActionOutcome, ConfirmButton, Field, Form } from '../parts/controls.tsx';
import { useAction } from '../parts/hooks.ts';
import type { Fields } from '../parts/links.ts';
import { PagedTable } from '../parts/paged-table.tsx';
import type { LoginPrompt, Session } from '../session.ts';
import { changedFields, describeUser, describeUserChange, formOf, type User } from './changes.ts';
import { EditButton } from './edit-button.tsx';

const NAMESPACES_HELP = 'Without namespaces, a key prefix holds in default. Write * for all.';

interface UsersProps {
  readonly session: Session;
  readonly users: readonly User[] | undefined;
  readonly onChanged: () => void;
  readonly logOut: (prompt: LoginPrompt) => void;
}

export function Users({ session, users, onChanged, logOut }: UsersProps) {
  const { kv, credentials, access } = session;
  const isOpenStore = !credentials && access.principal === 'anonymous';
  const action = useAction(onChanged);
  const create = async ({ username = '', password = '', ...fields }: Fields): Promise<string> => {
    const request = { username, password, ...changedFields({}, fields), if_exists: false };
    const { user = {} } = await kv.call('UserSet', request);
    const result = `The user ${username} was created.`;
    if (isOpenStore)
      logOut({ username, reason: `${result} From now on, the store needs a login.` });
    return `${result} ${describeUser(user)}`;
  };
  const edit = async (before: User, fields: Fields): Promise<void> => {
    const { username = '' } = before;
    const changes = changedFields(before, fields);
    const names = Object.keys(changes);
    const { user = before } =
      names.length === 0 ? {} : await kv.call('UserSet', { username, ...changes, if_exists: true });
    action.report(describeUserChange(before, user, names));
  };
  const changePassword = async (username: string, { password = '' }: Fields): Promise<void> => {
    await kv.call('UserSet', { username, password, if_exists: true });
    const result = `The password of ${username} was changed.`;
    if (username !== credentials?.username) action.report(result);
    else logOut({ username, reason: `${result} Log in with the new one.` });
  };
  const remove = async (username: string): Promise<string> => {
    const { warnings = [] } = await kv.call('UserDelete', { username });
    return [`The user ${username} was deleted.`, ...warnings].join(' ');
  };
  const actionsOf = (user: User) => {
    const { username = '' } = user;
    return (
      <span class="row">
        <EditButton
          label="Edit"
          of={`user ${username}`}
          title={`Edit the user ${username}`}
          onSave={(fields) => edit(user, fields)}
        >
          <RightsFields user={user} />
          <small class="faint">{NAMESPACES_HELP}</small>
          <LimitFields user={user} />
        </EditButton>
        {user.auth_method === 'password' && (
          <EditButton
            label="Change password"
            of={`of ${username}`}
            title={`Change the password of ${username}`}
            onSave={(fields) => changePassword(username, fields)}
          >
            <PasswordField />
          </EditButton>
        )}
        <ConfirmButton
          label="Delete"
          of={`user ${username}`}
          question={`Delete the user ${username}?`}
          onConfirm={() => action.run(() => remove(username))}
        />
      </span>
    );
  };
  return (
    <>
      <PagedTable
        noun="users"
        textsOf={(user) => user.roles}
        title="Users"
        rows={users}
        idOf={({ username }) => username}
        empty="None."
        wraps
        columns={[
          ['User', ({ username }) => username],
          ['Roles', ({ roles = [] }) => roles.join(' ')],
          ['Authentication', (user) => user.auth_method],
          ['Key prefix', (user) => user.namespace_prefix || undefined],
          ['Namespaces', ({ namespaces = [] }) => namespaces.join(' ') || 'all'],
          ['Actions', actionsOf],
        ]}
      />
      <ActionOutcome of={action} />
      <h2>New user</h2>
      <p class="faint">{NAMESPACES_HELP}</p>
      <Form onSubmit={(fields, clear) => action.run(() => create(fields), { onSuccess: clear })}>
        <Field label="User" name="username" required />
        <PasswordField />
        <RightsFields user={{}} />
        <button>Save user</button>
      </Form>
    </>
  );
}

function RightsFields({ user }: { user: User }) {
  const form = formOf(user);
  const isNew = user.username === undefined;
  return (
    <>
      <Field label="All roles" name="roles" defaultValue={form.roles} required={isNew} />
      <Field label="Key prefix" name="namespace_prefix" defaultValue={form.namespace_prefix} />
      <Field label="Namespaces" name="namespaces" defaultValue={form.namespaces} />
    </>
  );
}

function LimitFields({ user }: { user: User }) {
  const form = formOf(user);
  const field = (label: string, name: keyof typeof form) => (
    <Field
      label={label}
      name={name}
      type="number"
      defaultValue={form[name]}
      placeholder="no limit"
    />
  );
  return (
    <>
      {field('Requests per second', 'requests_per_second')}
      {field('Bytes per second', 'bytes_per_second')}
      {field('Watches', 'watches')}
    </>
  );
}

function PasswordField() {
  return (
    <Field
      label="New password"
      name="password"
      type="password"
      autocomplete="new-password"
      required
    />
  );
}
