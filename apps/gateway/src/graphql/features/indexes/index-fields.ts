/** Queries of secondary indexes. */
import {
  CONSISTENCY,
  FIRST,
  INDEX_BOUNDS,
  MIN_REVISION,
  PRESENT,
  REVISION_OR_TIME,
  namespaceOf,
} from '../../schema/shared-arguments.ts';

const INDEX_PREFIX = `
  """
  Returns only keys with this prefix. The caller then needs permission only for this prefix, not
  for the whole index.
  """
  prefix: String`;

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
    ${INDEX_BOUNDS}
    ${INDEX_PREFIX}
    ${FIRST}
    """
    The cursor to continue after: the previous page's \`endCursor\` or \`nextCursor\`, or an edge's
    \`cursor\`. Keep the other arguments unchanged.
    """
    after: String
    ${PRESENT}
    "If true, returns keys in descending index order. Default: false."
    reverse: Boolean
    ${namespaceOf('index')}
    ${REVISION_OR_TIME}
    ${CONSISTENCY}
    ${MIN_REVISION}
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
    ${INDEX_PREFIX}
    ${namespaceOf('index')}
    ${CONSISTENCY}
    ${MIN_REVISION}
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
