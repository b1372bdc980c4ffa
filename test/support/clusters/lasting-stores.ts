/** Memory stores of the members of a local cluster. */
import type { NodeId } from '@kvstore/std';
import {
  type MemberStores,
  MemoryHardState,
  MemoryLogStore,
  MemoryReplicaStore,
} from '@kvstore/testing';

/** Stores that keep what they hold when their member is started again. */
export function lastingStores(): (node: NodeId) => MemberStores {
  const kept = new Map<
    NodeId,
    { log: MemoryLogStore; hardStates: MemoryHardState; store: MemoryReplicaStore }
  >();
  return (node) => {
    const before = kept.get(node);
    const now = {
      log: before?.log.crash() ?? new MemoryLogStore(),
      hardStates: before?.hardStates.crash() ?? new MemoryHardState(),
      store: before?.store.reopen() ?? new MemoryReplicaStore(),
    };
    kept.set(node, now);
    return now;
  };
}
