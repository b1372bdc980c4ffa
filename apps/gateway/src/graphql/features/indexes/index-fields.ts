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
    The values that the index's fields must equal, in order from the first field. Pass a number as a
    string, such as \`"42"\`. If omitted, all indexed keys match. To look up a single entry, use
    \`findOne\`.
    """
    eq: [String!]
    """
    Inclusive lower bound for the first field of the queried secondary index. If \`eq\` fixes the
    values of the first N fields, the bound applies to field N + 1. Default: no bound.
    """
    from: String
    """
    Exclusive upper bound for the first field of the queried secondary index. If \`eq\` fixes the
    values of the first N fields, the bound applies to field N + 1. Default: no bound.
    """
    to: String
    """
    The prefix that matching keys must have. If set, the caller needs permissions only for keys with
    this prefix, instead of for all keys in the queried secondary index.
    """
    prefix: String
    "The maximum number of entries in a page, 1 to 1,000. A page is also limited to 3.5 MiB."
    first: Int = 100
    """
    The cursor to continue after: the previous page's \`endCursor\` or \`nextCursor\`, or an edge's
    \`cursor\`. Keep the other arguments unchanged.
    """
    after: String
    """
    Whether to read each page at the current revision, instead of at the revision of the first page.
    Set it if you use a normalised cache. Otherwise a key that has changed since the first page is
    returned as a past version with a different id, which mutations and events do not update in the
    cache. Default: false.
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
    """
    The store revision that the read must at least see, such as that of your last write. The read
    waits until the store has reached it. Required with SESSION consistency.
    """
    minRevision: BigInt
  ): IndexPage
  """
  Looks up one entry in a secondary index. Returns the first entry whose indexed fields equal the
  values in the required \`eq\` argument, or null if no entry matches.
  """
  findOne(
    "The name of the index."
    index: String!
    """
    The values that the index's fields must equal, in order from the first field. Pass a number as a
    string, such as \`"42"\`. At least one value is required.
    """
    eq: [String!]!
    """
    The prefix that matching keys must have. If set, the caller needs permissions only for keys with
    this prefix, instead of for all keys in the queried secondary index.
    """
    prefix: String
    "The namespace of the index. Default: \`default\`."
    namespace: String
    "The consistency level of the read. Default: LINEARIZABLE."
    consistency: Consistency = LINEARIZABLE
    """
    The store revision that the read must at least see, such as that of your last write. The read
    waits until the store has reached it. Required with SESSION consistency.
    """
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
