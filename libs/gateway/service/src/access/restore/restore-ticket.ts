/**
 * Tickets for following the progress of a restore. A store without users may accept a restore from
 * a caller without credentials. If the restore brings users back, the store requires credentials
 * from then on, which locks that caller out. So the caller gets a ticket, which allows reading the
 * state of this one restore and nothing else.
 *
 * The backup service stores the ticket's hash, so the ticket is valid at every gateway and after a
 * restart.
 */
import { createHash, randomBytes } from 'node:crypto';
import type { KvCluster } from '@kvstore/cluster-client';
import { failure, type Failure, isFailure, type RestoreState } from '@kvstore/contract';

const TICKET_BYTES = 16;
const INVALID = failure(
  'UNAUTHENTICATED',
  'The ticket does not belong to the last restore, or has expired. Send credentials instead of the ticket.',
);

export function newTicket(): { readonly ticket: string; readonly hash: string } {
  const ticket = randomBytes(TICKET_BYTES).toString('hex');
  return { ticket, hash: hashOf(ticket) };
}

export async function restoreOfTicket(
  client: Pick<KvCluster, 'admin'>,
  ticket: string,
  timeoutMs: number,
): Promise<RestoreState | Failure> {
  const report = await client.admin.backups({ kind: 'restore-state' }, timeoutMs);
  if (isFailure(report)) return report;
  const { restore } = report;
  // `changedKey` is removed, because a ticket gives no right to see the names of keys.
  return restore?.ticketHash === hashOf(ticket) ? { ...restore, changedKey: undefined } : INVALID;
}

function hashOf(ticket: string): string {
  return createHash('sha256').update(ticket).digest('hex');
}
