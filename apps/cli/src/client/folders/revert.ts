/** `kvstore revert`: puts a prefix back as it was. */
import { type KvClient, KvError } from '@kvstore/client';
import { type FolderPlan, planRevert } from '@kvstore/client/folders';
import { UsageError } from '@kvstore/config';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { READ_POINT_OPTIONS, type ReadPoint, readPointOf } from '../read-point.ts';
import { namedFolder, PLAN_OPTIONS, runPlan } from './run-plan.ts';

export const revert: ClientCommand = {
  name: 'revert',
  mustFinish: true,
  usage: 'PREFIX',
  operations: [],
  summary: 'Puts a prefix back as it was at a revision or a time, in one new revision',
  details:
    'It prints the difference, and writes only that. Keys with a lease are left alone. It writes nothing if somebody writes below the prefix meanwhile. kvstore history --prefix lists the revisions.',
  options: {
    ...READ_POINT_OPTIONS,
    key: { text: 'PREFIX is one key' },
    'allow-empty': { text: 'goes back to a state without keys, and so deletes them all' },
    ...PLAN_OPTIONS,
  },
  async run(session, given) {
    const { kv } = session;
    const [name = ''] = given.words;
    const at = readPointOf(given);
    if (at.revision === undefined && at.time === undefined)
      throw new UsageError('name the state to go back to, with --revision or --time');
    const keys = given.has('key')
      ? { prefix: name, end: `${name}\0` }
      : { prefix: namedFolder(name) };
    if (keys.prefix !== name) await refuseKey(kv, name, at);
    const plan = await planRevert(kv, keys, at).catch(async (error: unknown) => {
      // Neither state has keys if the given revision has deleted them all.
      if (KvError.is(error, 'INVALID_ARGUMENT')) await nameRevisionBefore(kv, keys, at);
      throw withRestoreRemedy(error);
    });
    await runPlan(session, given, plan, { message: `Revert to revision ${plan.sourceRevision}` });
    if (plan.changes.length === 0) await nameRevisionBefore(kv, keys, at);
  },
};

/** `git revert` takes the change to undo, so a user may have given that, and not the state before it. */
async function nameRevisionBefore(
  kv: KvClient,
  { prefix, end }: FolderPlan['keys'],
  { revision }: ReadPoint,
): Promise<void> {
  if (revision === undefined) return;
  const { revisions = [] } = await kv.call('Revisions', { prefix }).catch((error: unknown) => {
    // A role that is limited to one key cannot read the history of its prefix.
    if (KvError.is(error, 'PERMISSION_DENIED')) return { revisions: [] };
    throw error;
  });
  const last = revisions.find(
    ({ changes = [] }) => end === undefined || changes.some(({ key }) => key === prefix),
  );
  if (last?.revision !== revision) return;
  notice(
    `revision ${revision} is the last change of ${prefix}. To undo it, go back to the state before it: --revision ${revision - 1}`,
  );
}

/** The folder `a/` does not include the key `a`, which the user may have meant. */
async function refuseKey(kv: KvClient, name: string, at: ReadPoint): Promise<void> {
  const exists = (point: ReadPoint) =>
    kv.get(name, { ...point, omitLarge: true }).then(Boolean, (error: unknown) => {
      // A role that is limited to the folder cannot read the key. The plan reports a lost history.
      if (KvError.is(error, 'PERMISSION_DENIED', 'REVISION_COMPACTED')) return false;
      throw error;
    });
  if (!(await exists({})) && !(await exists(at))) return;
  throw new UsageError(
    `${name} is a key: add --key to revert it, or write ${name}/ for the keys below it`,
  );
}

/** The error for a time has its own remedy. */
function withRestoreRemedy(error: unknown): unknown {
  if (!KvError.is(error, 'REVISION_COMPACTED') || 'oldest_time' in error.details) return error;
  const message = `${error.message.replace(/[.]$/, '')}. A backup may reach further: see kvstore backup restore --help`;
  return new KvError(error.code, message, { problem: error.details });
}
