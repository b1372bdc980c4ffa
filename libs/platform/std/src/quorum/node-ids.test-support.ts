import { nodeId, type NodeId } from '../identity.ts';

export function nodeIds(count: number): NodeId[] {
  return Array.from({ length: count }, (_, i) => nodeId(`n${i + 1}`));
}
