/** Which writes a store refuses unless it is a primary. A new kind of write does not compile until it is listed. */
import type { WriteCommand } from '../commands/command.ts';
import type { Keyspace } from '../keyspace.ts';
import type { Rejected } from '../outcome.ts';
import { SINK_KIND } from '../sink-cursors.ts';
import { isLocalDefinition } from './hold-name.ts';
import { notPrimary } from './not-primary.ts';

export function refusedByRole(keyspace: Keyspace, command: WriteCommand): Rejected | undefined {
  const { role } = keyspace.mirror.state;
  if (role === 'primary' || isAllowed(keyspace, command)) return undefined;
  return notPrimary(keyspace, role);
}

/** An edge has users and definitions of its own. A standby has those of its source. */
function isAllowed({ access, mirror }: Keyspace, command: WriteCommand): boolean {
  const { role } = mirror.state;
  const isEdge = role === 'edge';
  switch (command.kind) {
    case 'put':
    case 'patch':
    case 'delete':
    case 'set-ttl':
    case 'delete-range':
    case 'transaction':
    case 'nested-transaction':
    case 'lease-grant':
    case 'lease-import':
    case 'lease-keep-alive':
    case 'lease-revoke':
    case 'upload-begin':
    case 'upload-chunk':
    case 'put-upload':
    case 'advance-revision':
    case 'skip-ahead':
      return false;
    case 'active-active':
      return command.action.kind === 'remove' || command.action.kind === 'offer';
    case 'set-retention':
      return isEdge;
    // The first rules come from the configuration.
    case 'set-access':
      return isEdge || access.revision === 0;
    case 'change-definition':
      // Without its cursor, a sink would send its last changes again and again.
      if (role === 'demoted' && command.id.kind === SINK_KIND) return true;
      return isEdge || command.change.kind === 'claim' || isLocalDefinition(command.id);
    case 'upload-discard':
    case 'compact':
    case 'mark-compacted':
    case 'mirror-apply':
    case 'mirror-control':
      return true;
  }
}
