/**
 * Refuses the features that cannot work when two regions write independently: leases, `add`
 * operations, patches and unique indexes.
 */
import {
  DefinitionKinds,
  type Keyspace,
  RejectCode,
  type Rejected,
  rejected,
  type WriteCommand,
} from '@kvstore/state-machine';
import type { ActiveTable } from './active-table.ts';

/**
 * Returns a rejection if the command uses such a feature in an active-active namespace. `command`
 * must already be validated.
 */
export function refusedAsActive(
  keyspace: Keyspace,
  active: ActiveTable,
  command: WriteCommand,
): Rejected | undefined {
  const { namespace } = command.kind === 'change-definition' ? command.id : command;
  const what = active.isRunning(namespace) ? unsupportedIn(keyspace, command) : undefined;
  if (what === undefined) return undefined;
  const detail = `the namespace ${namespace} is active-active, which does not support ${what}`;
  return rejected(RejectCode.activeActive, keyspace.revision, detail);
}

function unsupportedIn(keyspace: Keyspace, command: WriteCommand): string | undefined {
  if (command.kind === 'lease-grant' || command.kind === 'lease-import') return 'leases and locks';
  if (command.kind === 'patch') return 'patches';
  if (command.kind === 'transaction') {
    const adds = [command.success, command.failure].flat().some(({ kind }) => kind === 'add');
    return adds ? 'the operation add' : undefined;
  }
  if (command.kind !== 'change-definition' || command.change.kind !== 'set') return undefined;
  return keyspace
    .featureTable(DefinitionKinds)
    .byName(command.id.kind)
    .mirror.unsupportedIfActive?.(command.change.body);
}
