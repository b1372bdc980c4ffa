/** Quota commands. The namespace is a positional argument, with `--namespace` as its default. */
import type { ReplyOf } from '@kvstore/client';
import { type Arguments, conflictingOptionsError, UsageError } from '@kvstore/config';
import { sizeText } from '@kvstore/std';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import type { Row } from '../output.ts';
import type { Session } from '../session.ts';
import { parseSize } from '../size.ts';

type Quota = NonNullable<ReplyOf<'QuotaGet'>['quota']>;

const NAMESPACE_HELP = 'NAMESPACE defaults to the value of --namespace.';

const set: ClientCommand = {
  name: 'quota set',
  usage: '[NAMESPACE]',
  operations: ['QuotaSet'],
  summary: 'Limits how many keys and bytes a namespace may hold',
  details: `The command replaces both limits, so an omitted limit is removed. A quota below the current usage deletes nothing. ${NAMESPACE_HELP}`,
  options: {
    keys: { value: 'NUMBER', text: 'maximum number of keys' },
    bytes: { value: 'SIZE', text: 'maximum total size of keys and values, such as 500MB or 1.5GB' },
  },
  async run(session, given) {
    const [keys, size] = [given.number('keys'), given.text('bytes')];
    if (keys === undefined && size === undefined) {
      throw new UsageError('pass --keys, --bytes or both; kvstore quota delete removes a quota');
    }
    const { quota = {} } = await session.kv.call('QuotaSet', {
      namespace: namespaceArgument(session, given),
      ...(keys !== undefined && { keys }),
      ...(size !== undefined && { bytes: parseSize(size, '--bytes') }),
    });
    await show(session, [quota]);
  },
};

const get: ClientCommand = {
  name: 'quota get',
  usage: '[NAMESPACE]',
  operations: ['QuotaGet'],
  details: NAMESPACE_HELP,
  async run(session, given) {
    const namespace = namespaceArgument(session, given);
    const { quota = {} } = await session.kv.call('QuotaGet', { namespace });
    await show(session, [quota]);
  },
};

const list: ClientCommand = {
  name: 'quota list',
  usage: '',
  operations: ['QuotaList'],
  async run(session) {
    const { quotas = [] } = await session.kv.call('QuotaList', {});
    await show(session, quotas);
  },
};

const remove: ClientCommand = {
  name: 'quota delete',
  usage: '[NAMESPACE]',
  operations: ['QuotaDelete'],
  details: NAMESPACE_HELP,
  async run(session, given) {
    const namespace = namespaceArgument(session, given);
    const { existed = false } = await session.kv.call('QuotaDelete', { namespace });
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

async function show({ output }: Session, quotas: readonly Quota[]): Promise<void> {
  await output.printRows(quotas.map((quota) => (output.isJson ? { ...quota } : quotaRow(quota))));
  for (const { warning } of quotas) if (warning) notice(`warning: ${warning}`);
}
