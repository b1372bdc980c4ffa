/** Queries of secondary indexes. */
export const INDEXES = `
extend type Query {
  """
  Queries a secondary index, and returns the matching keys in index order, one page at a time. By
  default, all pages are read at the revision of the first page.
  """
  index(
    "The name of the index."
    name: String!
    """
    The values that the leading index fields must equal, as text; write numbers as in JSON. If
    omitted, all indexed keys match. To look up a single entry, use \`findOne\`.
    """
    eq: [String!]
    "Inclusive lower bound for the first index field that \`eq\` does not cover. Default: no bound."
    from: String
    "Exclusive upper bound for the first index field that \`eq\` does not cover. Default: no bound."
    to: String
    "Matches only keys with this prefix. The caller then needs permissions only for the prefix."
    prefix: String
    "The maximum number of entries in a page, 1 to 1,000. A page is also limited to 3.5 MiB."
    first: Int = 100
    """
    The cursor to continue after: the previous page's \`endCursor\` or \`nextCursor\`, or an edge's
    \`cursor\`. Keep the other arguments unchanged.
    """
    after: String
    """
    If true, each page is read at the current revision instead of the first page's. Use it with a
    normalised cache, so that mutations and events update every row. Default: false.
    """
    present: Boolean
    "If true, returns keys in descending index order. Default: false."
    reverse: Boolean
    "The namespace of the index. Default: \`default\`."
    namespace: String
    "The store revision to read at, for a historical read. Default: the current revision."
    revision: BigInt
    "The consistency level of the read. Default: LINEARIZABLE."
    consistency: Consistency = LINEARIZABLE
    "The read waits until the store has reached this revision. Required with SESSION consistency."
    minRevision: BigInt
  ): IndexPage
  """
  Looks up one entry in a secondary index. Returns the first entry whose indexed fields equal the
  values in the required \`eq\` argument, or null if no entry matches.
  """
  findOne(
    "The name of the index."
    index: String!
    "The values that the leading index fields must equal, as text; write numbers as in JSON. At least one is required."
    eq: [String!]!
    "Matches only keys with this prefix. The caller then needs permissions only for the prefix."
    prefix: String
    "The namespace of the index. Default: \`default\`."
    namespace: String
    "The consistency level of the read. Default: LINEARIZABLE."
    consistency: Consistency = LINEARIZABLE
    "The read waits until the store has reached this revision. Required with SESSION consistency."
    minRevision: BigInt
  ): Entry
}

"A page of the results of an index query, as a Relay connection."
type IndexPage {
  "The entries with their cursors."
  edges: [EntryEdge!]!
  "The cursors of this page, and whether another page follows."
  pageInfo: PageInfo!
  "The entries of this page, without cursors."
  nodes: [Entry!]!
  "The cursor to pass as \`after\` to fetch the next page. Null on the last page."
  nextCursor: String
  "The number of matching keys across all pages. Requires a scan of all matching keys."
  totalCount: BigInt
  "The store revision at which the data was read."
  revision: BigInt!
}
`;
