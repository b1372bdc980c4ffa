/** The table of roles, and the form that creates one. */
import type { KvClient, ReplyOf } from '@kvstore/client';
import { ActionOutcome, ConfirmButton, Field, Form } from '../parts/controls.tsx';
import { useAction } from '../parts/hooks.ts';
import type { Fields } from '../parts/links.ts';
import { PagedTable } from '../parts/paged-table.tsx';
import { folderWarnings, parsePermissions } from '../permissions.ts';
import { describeRoleChange } from './changes.ts';
import { EditButton } from './edit-button.tsx';

type Role = NonNullable<ReplyOf<'RoleList'>['roles']>[number];

interface RolesProps {
  readonly kv: KvClient;
  readonly roles: readonly Role[] | undefined;
  readonly onChanged: () => void;
}

export function Roles({ kv, roles, onChanged }: RolesProps) {
  const action = useAction(onChanged);
  const create = async ({ role = '', permissions: text }: Fields): Promise<string> => {
    const permissions = parsePermissions(text);
    const { warnings = [] } = await kv.call('RoleSet', { role, permissions, if_exists: false });
    const result = `The role ${role} was created with ${permissions.join(' ')}.`;
    return [result, ...warnings, ...folderWarnings(permissions)].join(' ');
  };
  const edit = async ({ name: role = '', permissions: before = [] }: Role, fields: Fields) => {
    const permissions = parsePermissions(fields['permissions']);
    const { warnings = [] } = await kv.call('RoleSet', { role, permissions, if_exists: true });
    const result = describeRoleChange(role, before, permissions);
    action.report([result, ...warnings, ...folderWarnings(permissions)].join(' '));
  };
  const remove = (role: string): void =>
    action.run(() => kv.call('RoleDelete', { role }), { done: `The role ${role} was deleted.` });
  const actionsOf = (role: Role) => {
    const { name = '', permissions = [] } = role;
    return (
      <span class="row">
        <EditButton
          label="Edit"
          of={`role ${name}`}
          title={`Edit the role ${name}`}
          onSave={(fields) => edit(role, fields)}
        >
          <PermissionsField defaultValue={permissions.join(' ')} />
          <PrefixHint />
        </EditButton>
        <ConfirmButton
          label="Delete"
          of={`role ${name}`}
          question={`Delete the role ${name}?`}
          onConfirm={() => remove(name)}
        />
      </span>
    );
  };
  return (
    <>
      <PagedTable
        noun="roles"
        textsOf={({ permissions }) => permissions}
        title="Roles and their permissions"
        rows={roles}
        idOf={({ name }) => name}
        empty="None."
        wraps
        columns={[
          ['Role', ({ name }) => name],
          [
            'Permissions',
            ({ permissions = [] }) => <span class="key">{permissions.join(' ')}</span>,
          ],
          ['Actions', actionsOf],
        ]}
      />
      <ActionOutcome of={action} />
      <h2>New role</h2>
      <Form onSubmit={(fields, clear) => action.run(() => create(fields), { onSuccess: clear })}>
        <Field label="Role" name="role" required />
        <PermissionsField defaultValue="" />
        <button>Save role</button>
      </Form>
      <PrefixHint />
    </>
  );
}

function PrefixHint() {
  return (
    <p class="faint">
      A prefix ends with a star: <code>kvstore:*:orders/*</code> covers all keys of the folder{' '}
      <code>orders/</code>. Without the last star, it names one key.
    </p>
  );
}

function PermissionsField({ defaultValue }: { defaultValue: string }) {
  return (
    <Field
      label="All permissions"
      name="permissions"
      placeholder="kvstore:* cluster:* backup:*"
      defaultValue={defaultValue}
      required
    />
  );
}
