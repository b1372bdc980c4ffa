/** The remedy for a node whose name belongs to a disk that it does not have. */
import { isStarted, type NodeId } from '@kvstore/std';

export function howToReplace(node: NodeId): string {
  const otherwise = isStarted(process.env)
    ? `start it with another --data-dir, --join and --replace-member ${node}`
    : `start it under a name that was never used: kvstore node with --replace-member ${node} then takes the place of this one; for separate services, add the new member and remove this one`;
  return `give the member its own data directory back, or ${otherwise}`;
}
