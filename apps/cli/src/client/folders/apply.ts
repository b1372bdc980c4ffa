/** `kvstore apply`: makes a prefix match a folder of files, or another prefix. */
import type { Entry, KvClient } from '@kvstore/client';
import { type Content, type FolderPlan, planCopy, planFolder } from '@kvstore/client/folders';
import { type Arguments, UsageError } from '@kvstore/config';
import type { ClientCommand } from '../client-command.ts';
import { choiceOf } from '../csv/options.ts';
import { readConfigFolder } from './config-folder.ts';
import { OtherForms } from './other-forms.ts';
import { namedFolder, PLAN_OPTIONS, runPlan } from './run-plan.ts';
import { inStoredForm } from './validation.ts';

export const apply: ClientCommand = {
  name: 'apply',
  mustFinish: true,
  usage: '[DIR]',
  operations: [],
  summary: 'Makes a prefix match a folder of files, in one revision',
  details: [
    "A file's key is its path without the extension, and its value is JSON. The command reads .json, .yaml, .toml, .properties and .env files, skips hidden ones, documentation, samples and backups, and refuses any other.",
    'It prints the difference, with values only on a terminal or with --values, and writes only that. It writes nothing if a value breaks a schema, or if somebody writes below the prefix meanwhile. --prune leaves keys with a lease alone.',
  ].join('\n'),
  options: {
    prefix: { value: 'PREFIX', text: 'the prefix to change, such as prod/; required' },
    'from-prefix': {
      value: 'PREFIX',
      text: 'takes the keys of this prefix in place of DIR',
      excludes: ['flatten', 'no-flatten', 'env-hash'],
    },
    flatten: { text: 'makes a key of each value in a file, such as shop/db/host' },
    'no-flatten': {
      text: 'makes one key of each file, even if it was applied with --flatten before',
      excludes: ['flatten'],
    },
    'env-hash': {
      value: 'MEANING',
      text: 'what a # within an unquoted word of a .env file is: text or comment',
    },
    prune: { text: 'deletes the keys that the source lacks' },
    ...PLAN_OPTIONS,
  },
  async run(session, given) {
    await runPlan(session, given, await planOf(session.kv, given));
  },
};

function adapt(wanted: Content, stored: Entry): Content {
  if (stored.lease === undefined) return inStoredForm(wanted, stored);
  throw new UsageError(
    `${stored.key} has a lease, so a running program owns it: take it out of the source, or delete the key`,
  );
}

async function planOf(kv: KvClient, given: Arguments): Promise<FolderPlan> {
  const [folder] = given.words;
  const [target, from] = [given.text('prefix'), given.text('from-prefix')];
  if (target === undefined) throw new UsageError('--prefix is missing: name the prefix to change');
  if ((folder === undefined) === (from === undefined))
    throw new UsageError('name one source: a folder, or --from-prefix');
  const prefix = namedFolder(target);
  const options = { prunes: given.has('prune'), adapt };
  if (folder !== undefined) {
    const envHash = choiceOf(given, 'env-hash', ['text', 'comment']);
    const wanted = await readConfigFolder(folder, prefix, {
      flattens: given.has('flatten'),
      envHash,
    });
    const forms = new OtherForms(wanted);
    const onExtra = (key: string) => forms.addExtra(key);
    const plan = await planFolder(kv, { prefix }, wanted, { ...options, onExtra });
    const namesItsForm = given.has('flatten') || given.has('no-flatten');
    forms.check(plan, { prunes: options.prunes, namesItsForm });
    return plan;
  }

  const source = namedFolder(from as string);
  if (source.startsWith(prefix) || prefix.startsWith(source))
    throw new UsageError(`${source} and ${prefix} overlap: choose two separate prefixes`);
  return planCopy(kv, source, prefix, options);
}
