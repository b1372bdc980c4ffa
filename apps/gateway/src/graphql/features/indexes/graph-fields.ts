/** Schema fields for graph traversal over the edges in an index. */
export const GRAPHS = `
extend type Query {
  """
  Finds reachable graph nodes by breadth-first search at a single revision. Each key in the
  secondary index named by \`index\` stores an edge of the graph.
  """
  traverse(
    """
    The name of the secondary index that lists the graph's edges. Each indexed key stores an edge,
    and the first indexed field holds the edge's source node.
    """
    index: String!
    """
    The names of the graph nodes to start from, 1 to 1,000. They are looked up in the first field of
    the secondary index named by \`index\`. Pass a number as a string, such as \`"42"\`.
    """
    start: [String!]!
    """
    The field that holds the target node of a graph edge, read from the entry that stores the edge:
    a JSON pointer such as \`/to\` for a string in the entry's value, \`number:/to\` for a number,
    \`each:/to\` for an array of targets, or \`tag:to\` for the entry's tag named \`to\`.
    """
    follow: String!
    "The maximum number of edges to follow from a start node, up to 5. Default: 5."
    depth: Int
    "The maximum number of nodes to return, up to 10,000. Default: 100."
    first: Int
    """
    The values that a graph edge must have to be followed. The secondary index named by \`index\`
    has the edge's source node as its first field: the first value here must equal its second field,
    and an optional second value its third. Default: all edges.
    """
    eq: [String!]
    """
    The key prefix that limits which graph edges are followed. Each edge is stored under a key, such
    as deps/web:api, and is followed only if that key has this prefix. If set, the caller needs
    permissions only for keys with this prefix, instead of for all keys in the secondary index named
    by \`index\`.
    """
    prefix: String
    "The namespace of the index. Default: \`default\`."
    namespace: String = "default"
    "The store revision to read at, for a historical read. Default: the current revision."
    revision: BigInt
    "The consistency level of the read. Default: LINEARIZABLE."
    consistency: Consistency
    """
    The store revision that the read must at least see, such as that of your last write. The read
    waits until the store has reached it. Required with SESSION consistency.
    """
    minRevision: BigInt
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
  The limit that stopped the traversal: \`depth\` (the maximum depth), \`limit\` (the maximum number
  of nodes), \`size\` (3.5 MiB of node names and edge keys) or \`time\` (three quarters of the
  request timeout). Null if it was not truncated.
  """
  truncatedBy: String
  "The number of graph edges that \`traverse\` examined."
  edges: BigInt!
  """
  The number of graph edges that were not followed because no target node could be read from the
  field named by the \`follow\` argument of \`traverse\`, for example because it is missing or has
  the wrong type.
  """
  skippedEdges: BigInt!
  """
  The number of keys that the secondary index used by \`traverse\` currently leaves out because they
  lack an indexed field. They are never followed as graph edges, so a count above 0 means that the
  result may be missing nodes. Null if the count is unknown: the \`prefix\` argument selects only
  part of the index, or the index was built before the cluster was upgraded from KVStore 0.2.0
  (remove it and add it again to get a count).
  """
  leftOutKeys: BigInt
  """
  A warning that the result of \`traverse\` may be missing graph nodes, or null if there is no
  warning. It reports edges skipped because the field named by the \`follow\` argument holds no
  valid target (for example, it is missing or has the wrong type), and names the first such edge. It
  also reports when the traversed secondary index leaves out, or may leave out, edges that lack an
  indexed field.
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
  The name of the graph node, the same as \`name\`. With a normalised cache, select \`name\`
  instead: the cache merges objects with equal ids, which mixes up the depths of different
  traversals.
  """
  id: String!
  "The number of edges on a shortest path from a start node."
  depth: Int!
  """
  The name of the graph node just before this one on a shortest path from a start node of the
  traversal. Null for a start node.
  """
  parent: String
  """
  The key of the edge that led to this graph node. That edge ends a shortest path from a start
  node. Null for a start node.
  """
  edge: String
}
`;
