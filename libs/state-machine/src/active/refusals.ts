/** What cannot work where two regions write without asking each other: leases, additions, patches and unique indexes. */
import type { WriteCommand } from '../commands/command.ts';
import { decodeIndexSpec, INDEX_KIND } from '../indexes/index-spec.ts';
import type { Keyspace } from '../keyspace.ts';
import { type Rejected, rejected, RejectCode } from '../outcome.ts';

/** For a valid command. */
export function refusedAsActive(keyspace: Keyspace, command: WriteCommand): Rejected | undefined {
  const { namespace } = command.kind === 'change-definition' ? command.id : command;
  const what = keyspace.active.isRunning(namespace) ? unsupportedIn(command) : undefined;
  if (what === undefined) return undefined;
  const detail = `the namespace ${namespace} is active-active, which does not support ${what}`;
  return rejected(RejectCode.activeActive, keyspace.revision, detail);
}

function unsupportedIn(command: WriteCommand): string | undefined {
  if (command.kind === 'lease-grant' || command.kind === 'lease-import') return 'leases and locks';
  if (command.kind === 'patch') return 'patches';
  if (command.kind === 'transaction') {
    const adds = [command.success, command.failure].flat().some(({ kind }) => kind === 'add');
    return adds ? 'the operation add' : undefined;
  }
  if (command.kind !== 'change-definition' || command.id.kind !== INDEX_KIND) return undefined;
  const { change } = command;
  const isUnique = change.kind === 'set' && decodeIndexSpec(change.body).isUnique;
  return isUnique ? 'unique indexes' : undefined;
}
