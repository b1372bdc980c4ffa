/** Schema fields for graph traversal over the edges in an index. */
import {
  CONSISTENCY,
  MIN_REVISION,
  REVISION_OR_TIME,
  namespaceOf,
} from '../../schema/shared-arguments.ts';

export const GRAPHS = `
extend type Query {
  """
  Finds the nodes of a graph that are reachable from the start nodes, by breadth-first search. Each
  edge of the graph is stored as one key, with a value such as \`{"from": "web", "to": "api"}\`. A
  secondary index on the source field (here \`from\`) is required. All edges are read at the same
  revision.
  """
  traverse(
    """
    The name of the secondary index that finds the outgoing edges of a graph node. For edges stored
    as \`{"from": "web", "to": "api"}\`, the first field of the index must be \`/from\`.
    """
    index: String!
    """
    The names of the graph nodes to start from, 1 to 1,000. Pass a numeric name as a string, such as
    \`"42"\`.
    """
    start: [String!]!
    """
    The field of a stored edge that names its target node. For a field called \`to\`, use one of:
    - \`/to\`: a string in the edge's JSON value.
    - \`number:/to\`: a number in that value.
    - \`each:/to\`: an array of targets in that value.
    - \`tag:to\`: a tag of the edge's key.
    """
    follow: String!
    "The maximum number of edges to follow from a start node, up to 5. Default: 5."
    depth: Int
    "The maximum number of nodes to return, up to 10,000. Default: 100."
    first: Int
    """
    A filter on the edges to follow. The first field of the index is always the source node, and
    these values must match the fields after it. For example, with an index on (source, type),
    \`["calls"]\` follows only edges of the type \`calls\`. Default: all edges.
    """
    eq: [String!]
    """
    Follows only the edges that are stored under this key prefix. The caller then needs permission
    only for this prefix, not for the whole index.
    """
    prefix: String
    ${namespaceOf('index')} = "default"
    ${REVISION_OR_TIME}
    ${CONSISTENCY}
    ${MIN_REVISION}
  ): Traversal!
}

"The result of \`traverse\`: the graph nodes reached from the start nodes."
type Traversal {
  "The reached nodes, without duplicates and ordered by depth. The start nodes come first."
  nodes: [GraphNode!]!
  """
  Whether the traversal stopped at its limit on depth, node count, result size or time. If true,
  more nodes may be reachable.
  """
  truncated: Boolean!
  """
  The limit that stopped the traversal, or null if the traversal is complete:
  - \`depth\`: the maximum depth.
  - \`limit\`: the maximum number of nodes.
  - \`size\`: 3.5 MiB of node names and edge keys.
  - \`time\`: three quarters of the request timeout.
  """
  truncatedBy: String
  "The number of graph edges that \`traverse\` examined."
  edges: BigInt!
  """
  The number of graph edges that were skipped because they name no valid target node. For example,
  with \`follow: "/to"\`, an edge is skipped if its JSON value has no string \`to\`.
  """
  skippedEdges: BigInt!
  """
  The number of keys that are missing from the traversed index because they lack an indexed field.
  If these keys are edges, the result may be incomplete.

  The count is null in two cases:
  - \`prefix\` selects only part of the index.
  - The index was built by KVStore 0.2.0. Remove the index and add it again to get a count.
  """
  leftOutKeys: BigInt
  """
  A warning that the traversal may have missed nodes, or null. There are two causes:
  - Some edges have a missing or invalid target. The warning names the first one.
  - Some edges may be missing from the index, because they lack an indexed field.
  """
  warning: String
  "The store revision at which the data was read."
  revision: BigInt!
}

"A node reached by a traversal, with the last edge of a shortest path to it."
type GraphNode {
  "The name of the graph node, as text."
  name: String!
  """
  An alias of \`name\`. Prefer \`name\` if you use a normalised client cache. Such a cache merges
  objects by \`id\`, so one traversal would overwrite the \`depth\` from another.
  """
  id: String!
  "The number of edges on a shortest path from a start node."
  depth: Int!
  """
  The name of the node from which the traversal reached this node. Null for a start node.
  """
  parent: String
  """
  The key that stores the edge from \`parent\` to this node. Null for a start node.
  """
  edge: String
}
`;
