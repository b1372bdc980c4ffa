/** Commands for active-active namespaces. The namespace is a positional argument, as for quotas. */
import type { ReplyOf } from '@kvstore/client';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import type { Row } from '../output.ts';
import type { Session } from '../session.ts';
import { namespaceArgument } from './quotas.ts';

type Active = NonNullable<ReplyOf<'ActiveAdd'>['active']>;

const NAMESPACE_HELP = 'NAMESPACE defaults to the value of --namespace.';

const add: ClientCommand = {
  name: 'active add',
  usage: '[NAMESPACE]',
  operations: ['ActiveAdd'],
  details: NAMESPACE_HELP,
  async run(session, given) {
    const namespace = namespaceArgument(session, given);
    const { active = {} } = await session.kv.call('ActiveAdd', { namespace });
    await session.output.printDocument(session.output.isJson ? { ...active } : activeRow(active));
    notice('add the namespace in the other region, too, if you have not already');
  },
};

const list: ClientCommand = {
  name: 'active list',
  usage: '',
  operations: ['ActiveList'],
  async run({ kv, output }: Session) {
    const { namespaces = [] } = await kv.call('ActiveList', {});
    await output.printDocument({
      namespaces: output.isJson ? namespaces : namespaces.map(activeRow),
    });
    for (const { namespace, detail } of namespaces) if (detail) notice(`${namespace}: ${detail}`);
  },
};

const remove: ClientCommand = {
  name: 'active remove',
  usage: '[NAMESPACE]',
  operations: ['ActiveRemove'],
  details: NAMESPACE_HELP,
  options: { discard: { text: 'never sends the writes that the other region lacks' } },
  async run(session, given) {
    const namespace = namespaceArgument(session, given);
    const discard = given.has('discard');
    const { existed = false } = await session.kv.call('ActiveRemove', { namespace, discard });
    await session.output.printDocument({ existed });
  },
};

export const activeCommands: readonly ClientCommand[] = [add, list, remove];

export function activeRow({ namespace, state, conflicts = 0, backlog = 0, age_ms }: Active): Row {
  const age = typeof age_ms === 'number' ? `${(age_ms / 1_000).toFixed(1)} s` : undefined;
  return { namespace, state, age, backlog, conflicts };
}
