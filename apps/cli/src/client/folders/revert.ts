/** `kvstore revert`: puts a prefix back as it was. */
import { planRevert } from '@kvstore/client/folders';
import { UsageError } from '@kvstore/config';
import type { ClientCommand } from '../client-command.ts';
import { READ_POINT_OPTIONS, readPointOf } from '../read-point.ts';
import { namedFolder, PLAN_OPTIONS, runPlan } from './run-plan.ts';

export const revert: ClientCommand = {
  name: 'revert',
  usage: 'PREFIX',
  operations: [],
  summary: 'Puts a prefix back as it was at a revision or a time, in one new revision',
  details:
    'It prints the difference, and writes only that. Keys with a lease are left alone. It writes nothing if somebody writes below the prefix meanwhile. kvstore history --prefix lists the revisions.',
  options: { ...READ_POINT_OPTIONS, ...PLAN_OPTIONS },
  async run(session, given) {
    const prefix = namedFolder(given.words[0] ?? '');
    const at = readPointOf(given);
    if (at.revision === undefined && at.time === undefined)
      throw new UsageError('name the state to go back to, with --revision or --time');
    const plan = await planRevert(session.kv, prefix, at);
    await runPlan(session, given, plan, { message: `Revert to revision ${plan.sourceRevision}` });
  },
};
