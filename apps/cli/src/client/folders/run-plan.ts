/** What `apply` and `revert` do with a plan: validate it, print it, and commit it. */
import {
  commitPlan,
  type FolderChange,
  folderPrefix,
  type FolderPlan,
  loadContent,
  type Risk,
} from '@kvstore/client/folders';
import { type Arguments, type Options, UsageError } from '@kvstore/config';
import { plural } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import { ExitCode } from '../exit-codes.ts';
import { MESSAGE_OPTION, messageOf } from '../message-option.ts';
import type { Output } from '../output.ts';
import type { Session } from '../session.ts';
import { changeLines, changeRow, keyLine, keyRow } from './difference.ts';
import { validated } from './validation.ts';

export const PLAN_OPTIONS: Options = {
  ...MESSAGE_OPTION,
  check: { text: 'prints the difference and changes nothing; exits with 3 if there is one' },
  'dry-run': { text: 'as --check, but exits with 0', excludes: ['check'] },
  values: { text: 'prints the values also without a terminal, where a log may keep them' },
  'allow-jobs': { text: 'also changes the jobs of a queue, which is otherwise refused' },
};

/** Refuses a pattern, which would name a folder that nobody reads. */
export function namedFolder(prefix: string): string {
  if (!prefix.includes('*')) return folderPrefix(prefix);
  throw new UsageError(`a prefix is literal text, so leave the * out of ${prefix}`);
}

export async function runPlan(
  { kv, output }: Session,
  given: Arguments,
  draft: FolderPlan,
  defaults?: { readonly message: string },
): Promise<void> {
  const options = { ...defaults, ...messageOf(given) };
  const plan = await validated(kv, draft);
  const { changes, leasedCount, leasedKeys, extraCount } = plan;
  const { prefix } = plan.keys;
  const showsValues = given.has('values') || process.stdout.isTTY;
  for (const change of changes) await printChange(output, change, showsValues);
  const leased = [...leasedKeys, ...(leasedCount > leasedKeys.length ? ['…'] : [])].join(', ');
  if (leasedCount > 0) notice(`left alone: ${plural(leasedCount, 'key')} with a lease (${leased})`);
  if (extraCount > 0)
    notice(`left alone: ${plural(extraCount, 'key')} only in ${prefix}, which --prune deletes`);
  if (changes.length === 0) return printSummary(output, plan, plan.revision);
  const refused = plan.risks.filter((risk) => !given.has(flagOf(risk)));
  const isPreview = given.has('dry-run') || given.has('check');
  if (isPreview && refused.length > 0) notice(`warning: ${describeRisks(refused)}`);
  if (given.has('dry-run'))
    return notice(`${prefix} differs in ${plural(changes.length, 'key')}. Nothing was changed`);
  if (given.has('check')) {
    const message = `${prefix} differs in ${plural(changes.length, 'key')}. Nothing was changed`;
    throw new CommandError(message, ExitCode.unmet, 'CONDITION_FAILED');
  }
  if (refused.length > 0) throw new UsageError(`nothing was changed: ${describeRisks(refused)}`);
  await printSummary(output, plan, await commitPlan(kv, plan, options));
}

async function printChange(
  output: Output,
  change: FolderChange,
  showsValues: boolean,
): Promise<void> {
  if (!showsValues)
    return output.isJson ? output.printJson(keyRow(change)) : output.write(`${keyLine(change)}\n`);
  const shown = { ...change, before: change.before && (await loadContent(change.before)) };
  if (output.isJson) return output.printJson(changeRow(shown));
  return output.write(`${(await changeLines(shown)).join('\n')}\n`);
}

function flagOf({ kind }: Risk): string {
  return `allow-${kind}`;
}

function describeRisks(risks: readonly Risk[]): string {
  const flags = new Set(risks.map((risk) => `--${flagOf(risk)}`));
  return `${risks.map(({ message }) => message).join('; ')}. If you mean that, add ${[...flags].join(' ')}`;
}

function printSummary(output: Output, { changes }: FolderPlan, revision: number): Promise<void> {
  const created = changes.filter(({ before }) => before === undefined).length;
  const deleted = changes.filter(({ after }) => after === undefined).length;
  const updated = changes.length - created - deleted;
  if (output.isJson) return output.printJson({ revision, created, updated, deleted });
  return output.write(
    changes.length === 0
      ? 'nothing to change\n'
      : `revision ${revision}: ${created} created, ${updated} updated, ${deleted} deleted\n`,
  );
}
