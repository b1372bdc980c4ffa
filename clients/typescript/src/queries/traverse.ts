/**
 * Graph traversal, in which each entry of an index is an edge. The index's first field is the
 * edge's source node, and the option `follow` locates its target node.
 */
import type { Call } from '../http/operation-call.ts';
import { checkCount, checkName, checkOptions, checkText, invalid } from '../model/checks.ts';
import {
  callOptionsOf,
  READ_RULES,
  type ReadOptions,
  readRequestFields,
} from '../model/options.ts';
import { checkedEq, checkedFieldTexts, type FieldValue } from './match.ts';

export interface TraverseOptions extends Omit<ReadOptions, 'omitLarge'> {
  /**
   * Where an edge stores its target node: a JSON field (`/to`, `number:/to`), a tag (`tag:to`), or
   * an array of targets (`each:/to`).
   */
  readonly follow: string;
  /** The maximum number of edges between a start and a node: 1 to 5. Default: 5. */
  readonly depth?: number;
  /** The maximum number of nodes: 1 to 10,000. Default: 10,000. */
  readonly limit?: number;
  /** Follows only edges that have these values in the index fields after the first. */
  readonly eq?: FieldValue | readonly FieldValue[];
  /** Follows only edges whose keys have this prefix. Permissions are needed only for those keys. */
  readonly prefix?: string;
}

export interface GraphNode {
  /** Always a string. A numeric id keeps the spelling that it has in the edge, such as `1.0`. */
  readonly id: string;
  /** Number of edges on a shortest path from a start. */
  readonly depth: number;
  /** The previous node on that path. Absent for a start node. */
  readonly parent?: string;
  /** The key of the edge from the parent. */
  readonly edge?: string;
}

export interface Traversal {
  /** Each reached node once, ordered by depth. The start nodes come first. */
  readonly nodes: readonly GraphNode[];
  /** Whether further nodes may be reachable. */
  readonly truncated: boolean;
  readonly truncatedBy: 'depth' | 'limit' | 'size' | 'time' | undefined;
  /** Number of edges that were looked at. */
  readonly edges: number;
  /**
   * The number of examined edges that have no node in the field `follow`. `warning` names the first
   * such edge.
   */
  readonly skippedEdges: number;
  /**
   * The number of keys that lack a field of the index, and so are never followed. Undefined if the
   * traversal covers only part of the index, or if version 0.2.0 built the index.
   */
  readonly leftOutKeys: number | undefined;
  /** Says why nodes may be missing. */
  readonly warning: string | undefined;
  readonly revision: number;
}

const { omitLarge: _, ...RULES } = READ_RULES;
const TRAVERSE_RULES = {
  ...RULES,
  follow: checkText,
  depth: checkCount,
  limit: checkCount,
  eq: checkedEq,
  prefix: checkText,
};

export async function traverse(
  call: Call,
  index: string,
  start: FieldValue | readonly FieldValue[],
  options: TraverseOptions,
): Promise<Traversal> {
  checkName(index, 'the name of the index');
  checkOptions(options, TRAVERSE_RULES);
  const { follow, depth, limit, prefix } = options;
  // Refuse 0 here, because the store would take it as unset and apply the maximum.
  if (depth === 0 || limit === 0) throw invalid('depth and limit must be at least 1');
  const request = {
    index,
    start: checkedFieldTexts(start, 'the start'),
    follow,
    depth: depth ?? 0,
    limit: limit ?? 0,
    ...(prefix !== undefined && { prefix }),
    eq: 'eq' in options ? checkedEq(options.eq, 'eq') : [],
    ...readRequestFields(options),
  };
  const reply = await call('Traverse', request, callOptionsOf(options));
  return {
    nodes: (reply.nodes ?? []) as readonly GraphNode[],
    truncated: reply.truncated === true,
    truncatedBy: reply.truncated_by as Traversal['truncatedBy'],
    edges: reply.edges ?? 0,
    skippedEdges: reply.skipped_edges ?? 0,
    leftOutKeys: reply.left_out_keys,
    warning: reply.warning,
    revision: reply.revision ?? 0,
  };
}
