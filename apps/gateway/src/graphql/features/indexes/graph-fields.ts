/** Schema fields for graph traversal over the edges in an index. */
export const GRAPHS = `
extend type Query {
  "Finds reachable graph nodes by breadth-first search at a single revision. Each key in the given index is an edge."
  traverse(
    "The name of the index. Each indexed key is an edge, and the first index field is its source node."
    index: String!
    "The nodes to start from, 1 to 1,000, as text. Write numbers as in JSON."
    start: [String!]!
    """
    The field that holds the target node of an edge, such as \`/to\`, \`number:/to\`, \`tag:to\`, or
    \`each:/to\` for an array.
    """
    follow: String!
    "The maximum number of edges to follow from a start node, up to 5. Default: 5."
    depth: Int
    "The maximum number of nodes to return, up to 10,000. Default: 100."
    first: Int
    "Follows only edges whose second and subsequent index fields equal these values. Default: all edges."
    eq: [String!]
    "Follows only edges whose keys have this prefix. The caller then needs permissions only for the prefix."
    prefix: String
    "The namespace of the index. Default: \`default\`."
    namespace: String = "default"
    "The store revision to read at, for a historical read. Default: the current revision."
    revision: BigInt
    "The consistency level of the read. Default: LINEARIZABLE."
    consistency: Consistency
    "The read waits until the store has reached this revision. Required with SESSION consistency."
    minRevision: BigInt
  ): Traversal!
}

"The nodes that a traversal has reached."
type Traversal {
  "The reached nodes, without duplicates and ordered by depth. The start nodes come first."
  nodes: [GraphNode!]!
  "Whether the traversal stopped at a limit. If true, more nodes may be reachable."
  truncated: Boolean!
  """
  The limit that stopped the traversal: \`depth\`, \`limit\` (node count), \`size\` or \`time\`.
  Null if it was not truncated.
  """
  truncatedBy: String
  "The number of edges examined."
  edges: BigInt!
  "The number of edges skipped because their \`follow\` field holds no target node."
  skippedEdges: BigInt!
  """
  The number of keys currently missing from the index because an indexed field is absent. Null if
  \`prefix\` selects only part of the index, or if the index was built below feature level 22.
  """
  leftOutKeys: BigInt
  """
  A warning that explains why nodes may be missing. It names the first skipped edge, and the keys
  that the index leaves out.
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
  An alias of \`name\`. With a normalised cache, select \`name\` instead: the cache merges objects
  with equal ids, which mixes up the depths of different traversals.
  """
  id: String!
  "The number of edges on a shortest path from a start node."
  depth: Int!
  "The previous node on a shortest path to this node. Null for a start node."
  parent: String
  "The key of the edge from \`parent\` to this node. Null for a start node."
  edge: String
}
`;
