/** Assigns names to new nodes, and gives them the addresses of the others. */
import type { GatewayIdentity } from '@kvstore/service';
import { failure, type FrameSecret } from '@kvstore/contract';
import { assert, isNodeId, type NodeId } from '@kvstore/std';
import type { KnownNodes } from './thread-messages.ts';

const RETRY_AFTER_MS = 1_000;
const NUMBER = /^node-(\d{1,9})$/;

/**
 * Invariant: this process never assigns a name twice, nor the name of a current or former member.
 * Two processes may assign the same name concurrently; the cluster then refuses the second node
 * that joins under that name.
 */
export function createInviter(
  inviter: NodeId,
  secret: FrameSecret,
  nodes: () => Promise<KnownNodes | undefined>,
): NonNullable<GatewayIdentity['invite']> {
  let highest = 0;
  return async () => {
    const known = await nodes();
    if (known === undefined) {
      return failure('UNAVAILABLE', 'This node is busy.', { retryAfterMs: RETRY_AFTER_MS });
    }
    highest = Math.max(1, highest, ...known.names.map(numberOf)) + 1;
    const node = `node-${highest}`;
    assert(isNodeId(node), 'a generated node name must be a valid node id');
    const { peers } = known;
    return { node, inviter, peers, secret: secret instanceof Uint8Array ? secret : first(secret) };
  };
}

/** Returns 0 if the name has no number. */
function numberOf(name: string): number {
  return Number(NUMBER.exec(name)?.[1] ?? 0);
}

function first(secrets: readonly Uint8Array[]): Uint8Array {
  const [secret] = secrets;
  assert(secret !== undefined, 'a cluster must have at least one secret');
  return secret;
}
