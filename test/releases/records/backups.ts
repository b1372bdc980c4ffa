/** Backups and restores by REST, as the administrator of `every-record.ts`. */
import { eventually } from '@kvstore/testing';
import { call } from './every-record.ts';

interface Backups {
  readonly backups?: readonly { readonly id: string; readonly verified_at?: string }[];
  readonly running?: unknown;
  readonly trouble?: unknown;
  readonly restore?: { readonly phase: string };
}

/**
 * Lists the backups, with credentials if the store asks for them, because a restore brings users
 * while it runs.
 */
export async function backups(rest: string): Promise<Backups> {
  const open = await call(rest, 'admin/backups', { login: null });
  return (await (open.status === 401 ? await call(rest, 'admin/backups') : open).json()) as Backups;
}

/** Resolves when the new backup is verified. */
export async function backUp(rest: string): Promise<void> {
  let before: string | undefined;
  await eventually('the first backup is made', async () => {
    const state = await backups(rest);
    before = state.backups?.[0]?.id;
    return before !== undefined && !state.running;
  });
  await call(rest, 'admin/backup', { method: 'POST', json: {} });
  let state: Backups = {};
  await eventually(
    () => `a new backup is verified: ${JSON.stringify(state)}`,
    async () => {
      state = await backups(rest);
      const [newest] = state.backups ?? [];
      return newest?.id !== before && Boolean(newest?.verified_at);
    },
  );
}

/** Restores into a store without users. Returns the final state of the restore. */
export async function restore(rest: string, request: object = {}): Promise<unknown> {
  const begun = await call(rest, 'admin/restore', { method: 'POST', json: request, login: null });
  if (!begun.ok) throw new Error(await begun.text());
  let state: Backups['restore'];
  await eventually('the restore ends', async () => {
    state = (await backups(rest)).restore;
    return state?.phase === 'done' || state?.phase === 'failed';
  });
  return state;
}

export async function untilArchived(metrics: string): Promise<void> {
  await eventually('the log is archived', async () =>
    /^kvstore_backup_archive_lag_entries 0$/m.test(await (await fetch(metrics)).text()),
  );
}
