/**
 * Roles and users. A form below each table only creates, and a dialog of a row only changes that
 * row. The store enforces both (`if_exists`), so neither depends on how fresh the table is.
 */
import { ErrorNotice } from '../parts/controls.tsx';
import { useLoaded } from '../parts/hooks.ts';
import type { ViewProps } from '../session.ts';
import { Roles } from './roles.tsx';
import { Users } from './users.tsx';

const POLL_MS = 5_000;

export function RolesView({ session, logOut }: ViewProps) {
  const { kv } = session;
  const lists = useLoaded(
    () => Promise.all([kv.call('RoleList', {}), kv.call('UserList', {})]),
    [kv],
    POLL_MS,
  );
  const [{ roles } = {}, { users } = {}] = lists.value ?? [];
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
      <Roles kv={kv} roles={roles} onChanged={lists.reload} />
      <Users session={session} users={users} onChanged={lists.reload} logOut={logOut} />
    </>
  );
}
