/** Quota commands. The namespace is a positional argument, with `--namespace` as its default. */
import type { ReplyOf } from '@kvstore/client';
import { type Arguments, conflictingOptionsError, UsageError } from '@kvstore/config';
import { sizeText } from '@kvstore/std';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import type { Row } from '../output.ts';
import type { Session } from '../session.ts';
import { parseSize } from '../size.ts';
import { namedFields } from './partial-set.ts';

type Quota = NonNullable<ReplyOf<'QuotaGet'>['quota']>;
type FolderQuota = NonNullable<ReplyOf<'FolderQuotaGet'>['quota']>;

const NAMESPACE_HELP = 'NAMESPACE defaults to the value of --namespace.';
const EXISTING_EACH = { value: 'PREFIX', text: 'the quota for each folder below this prefix' };

const set: ClientCommand = {
  name: 'quota set',
  usage: '[NAMESPACE]',
  operations: ['QuotaSet', 'FolderQuotaSet'],
  summary: 'Limits how many keys and bytes a namespace, or each of its folders, may hold',
  details: `A limit that you leave out is kept, and none removes one. A quota below the current usage deletes nothing. With --each users/, the limits hold for users/ann/, users/bob/ and so on, each on its own, and tags count too. ${NAMESPACE_HELP}`,
  options: {
    each: { value: 'PREFIX', text: 'limit each folder below this prefix, such as users/' },
    keys: { value: 'NUMBER', text: 'maximum number of keys' },
    bytes: { value: 'SIZE', text: 'maximum total size of keys and values, such as 500MB or 1.5GB' },
  },
  async run(session, given) {
    if (!given.has('keys') && !given.has('bytes')) {
      throw new UsageError('pass --keys, --bytes or both; kvstore quota delete removes a quota');
    }
    const request = {
      namespace: namespaceArgument(session, given),
      ...namedFields('QuotaSet', given, {
        keys: ['keys', (option) => given.number(option)],
        bytes: ['bytes', (option) => parseSize(given.text(option) ?? '', '--bytes')],
      }),
    };
    const prefix = given.text('each');
    if (prefix !== undefined) {
      const { quota = {} } = await session.kv.call('FolderQuotaSet', { ...request, prefix });
      return isDeleted(quota) ? showDeletion(session) : showFolderQuotas(session, [quota]);
    }
    const { quota = {} } = await session.kv.call('QuotaSet', request);
    await (isDeleted(quota) ? showDeletion(session) : show(session, [quota]));
  },
};

/** The store deletes a quota when its last limit is removed. */
function isDeleted({ keys, bytes }: Quota | FolderQuota): boolean {
  return typeof keys !== 'number' && typeof bytes !== 'number';
}

async function showDeletion({ output }: Session): Promise<void> {
  await output.printDocument({ deleted: true });
}

const get: ClientCommand = {
  name: 'quota get',
  usage: '[NAMESPACE]',
  operations: ['QuotaGet', 'FolderQuotaGet'],
  summary: 'Shows the quota of a namespace or of a folder, and its usage',
  details: NAMESPACE_HELP,
  options: {
    each: EXISTING_EACH,
    folder: { value: 'NAME', text: 'with --each, show the usage of this folder, such as ann' },
  },
  async run(session, given) {
    const namespace = namespaceArgument(session, given);
    const [prefix, folder] = [given.text('each'), given.text('folder')];
    if (prefix !== undefined) {
      const request = { namespace, prefix, ...(folder !== undefined && { folder }) };
      const { quota = {} } = await session.kv.call('FolderQuotaGet', request);
      return showFolderQuotas(session, [quota]);
    }
    if (folder !== undefined) {
      throw new UsageError(
        '--folder needs the prefix of its quota, as in --each users/ --folder ann',
      );
    }
    const { quota = {} } = await session.kv.call('QuotaGet', { namespace });
    await show(session, [quota]);
  },
};

const list: ClientCommand = {
  name: 'quota list',
  usage: '',
  operations: ['QuotaList', 'FolderQuotaList'],
  summary: 'Lists the quotas of namespaces and their usage, or those for folders',
  options: { folders: { text: 'list the quotas that were set with --each instead' } },
  async run(session, given) {
    if (given.has('folders')) {
      const { quotas = [] } = await session.kv.call('FolderQuotaList', {});
      return showFolderQuotas(session, quotas);
    }
    const { quotas = [] } = await session.kv.call('QuotaList', {});
    await show(session, quotas);
  },
};

const remove: ClientCommand = {
  name: 'quota delete',
  usage: '[NAMESPACE]',
  operations: ['QuotaDelete', 'FolderQuotaDelete'],
  summary: 'Removes the quota of a namespace, or that of its folders',
  details: NAMESPACE_HELP,
  options: { each: EXISTING_EACH },
  async run(session, given) {
    const namespace = namespaceArgument(session, given);
    const prefix = given.text('each');
    const { existed = false } = await (prefix === undefined
      ? session.kv.call('QuotaDelete', { namespace })
      : session.kv.call('FolderQuotaDelete', { namespace, prefix }));
    await session.output.printDocument({ existed });
  },
};

export const quotaCommands: readonly ClientCommand[] = [set, get, list, remove];

export function namespaceArgument(
  { namespace: sessionNamespace }: Session,
  given: Arguments,
): string {
  const [namespace = sessionNamespace] = given.words;
  if (given.has('namespace') && namespace !== sessionNamespace) {
    throw conflictingOptionsError(`the namespace ${namespace}`, `--namespace ${sessionNamespace}`);
  }
  return namespace;
}

/**
 * Formats a quota for a table. `keys` and `bytes` are its limits. `counting` means that the store
 * is still counting the keys that existed before the quota was set.
 */
export function quotaRow(quota: Quota): Row {
  const { namespace, keys, bytes, used_keys = 0, used_bytes = 0, upload_bytes = 0 } = quota;
  const formatUsage = (
    used: number,
    limit: number | undefined,
    text: (amount: number) => string,
  ): string => (typeof limit === 'number' ? `${text(used)} of ${text(limit)}` : text(used));
  return {
    namespace,
    keys: formatUsage(used_keys, keys, String),
    bytes: formatUsage(used_bytes + upload_bytes, bytes, sizeText),
    used: quota.counting === true ? 'counting' : `${quota.used_percent ?? 0} %`,
  };
}

/** With a folder's `usage`, the row is like that of a namespace. Without, it has only the limits. */
export function folderQuotaRow({ prefix = '', usage, ...quota }: FolderQuota): Row {
  const { namespace, keys, bytes, counting } = quota;
  if (usage)
    return { namespace, folder: `${prefix}${usage.folder}/`, ...quotaRow({ ...quota, ...usage }) };
  return {
    namespace,
    each: prefix,
    keys: keys ?? 'no limit',
    bytes: typeof bytes === 'number' ? sizeText(bytes) : 'no limit',
    state: counting === true ? 'counting' : 'enforced',
  };
}

async function showFolderQuotas(
  { output }: Session,
  quotas: readonly FolderQuota[],
): Promise<void> {
  await output.printRows(
    quotas.map((quota) => (output.isJson ? { ...quota } : folderQuotaRow(quota))),
  );
  for (const { warning } of quotas) if (warning) notice(`warning: ${warning}`);
}

async function show({ output }: Session, quotas: readonly Quota[]): Promise<void> {
  await output.printRows(quotas.map((quota) => (output.isJson ? { ...quota } : quotaRow(quota))));
  for (const { warning } of quotas) if (warning) notice(`warning: ${warning}`);
}
