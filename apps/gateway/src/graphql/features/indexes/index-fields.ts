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
    The values to look up, in the order of the index's fields. For an index on (city, age), pass
    \`["Oslo"]\` or \`["Oslo", "42"]\`. Numbers are passed as strings. Default: all indexed keys
    match. To look up a single entry, use \`findOne\`.
    """
    eq: [String!]
    """
    Inclusive lower bound of an index query. The bound applies to the first indexed field that has
    no value in \`eq\`. For example, with an index on (city, age) and \`eq: ["Oslo"]\`, the bound
    limits age. Default: no bound.
    """
    from: String
    """
    Exclusive upper bound of an index query. The bound applies to the first indexed field that has
    no value in \`eq\`. For example, with an index on (city, age) and \`eq: ["Oslo"]\`, the bound
    limits age. Default: no bound.
    """
    to: String
    """
    Returns only keys with this prefix. The caller then needs permission only for this prefix, not
    for the whole index.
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
    If true, each page shows the latest data. By default, all pages show the store as it was when
    the first page was read.

    Set this to true with a normalised client cache, such as Apollo's. Otherwise later pages may
    contain past versions of keys. These have separate ids, so the cache never updates them.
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
    The minimum store revision for this read. The read waits until the store has reached that
    revision. To be sure to see your own write, pass its revision. Required with SESSION
    consistency.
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
    The values to look up, in the order of the index's fields. For an index on (city, age), pass
    \`["Oslo"]\` or \`["Oslo", "42"]\`. Numbers are passed as strings. At least one value is
    required.
    """
    eq: [String!]!
    """
    Returns only keys with this prefix. The caller then needs permission only for this prefix, not
    for the whole index.
    """
    prefix: String
    "The namespace of the index. Default: \`default\`."
    namespace: String
    "The consistency level of the read. Default: LINEARIZABLE."
    consistency: Consistency = LINEARIZABLE
    """
    The minimum store revision for this read. The read waits until the store has reached that
    revision. To be sure to see your own write, pass its revision. Required with SESSION
    consistency.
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
