/** Traversal of the edges of an index. */
export const GRAPHS = `
extend type Query {
  "The nodes that can be reached over the edges of an index, breadth first, at one revision."
  traverse(
    "Its first field is the node that an edge leaves."
    index: String!
    "1 to 1,000 nodes, as text: a number is written as in JSON."
    start: [String!]!
    "The field with the node that an edge leads to: /to, number:/to, tag:to, or each:/to for an array."
    follow: String!
    "The most edges between a start and a node: at most 5, which is the default."
    depth: Int
    "The most nodes in the answer: at most 10,000. Default: 100."
    first: Int
    "Only edges with these values in the further fields of the index."
    eq: [String!]
    "Only edges whose keys begin with it. Permissions are needed only for these."
    prefix: String
    "The namespace of the index."
    namespace: String = "default"
    "Read the past. Default: the present."
    revision: BigInt
    "How new the answer has to be."
    consistency: Consistency
    "Wait until the store has reached this revision."
    minRevision: BigInt
  ): Traversal!
}

"The nodes that a traversal has reached."
type Traversal {
  "Each once, by depth. The starts come first."
  nodes: [GraphNode!]!
  "More nodes can be reached, or may be."
  truncated: Boolean!
  "depth, limit, size or time; null if it is not truncated."
  truncatedBy: String
  "Number of edges that were looked at."
  edges: BigInt!
  "Those of them that have no node in the field that is followed."
  skippedEdges: BigInt!
  "How many keys the index leaves out at present, because they lack one of its fields. Null if prefix selects a part of the index, or if that was built below feature level 22."
  leftOutKeys: BigInt
  "Says why nodes may be missing: it names the first skipped edge, and the keys that the index leaves out."
  warning: String
  "What was read."
  revision: BigInt!
}

"A node, and the last step of a shortest path to it."
type GraphNode {
  "The node, as text."
  name: String!
  "The same as name. Select name with a normalised cache, which merges objects with equal ids, and so the depths of different traversals."
  id: String!
  "Number of edges on that path."
  depth: Int!
  "The node before it; null for a start."
  parent: String
  "The key of the edge from the parent; null for a start."
  edge: String
}
`;
