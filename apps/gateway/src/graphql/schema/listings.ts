/** Listings of keys, in pages. */
import {
  CONSISTENCY,
  FIRST,
  KEY_BOUNDS,
  MIN_REVISION,
  PREFIX,
  PRESENT,
  REVISION_OR_TIME,
  namespaceOf,
} from './shared-arguments.ts';

const AFTER = `
  """
  The cursor to continue after: the previous page's \`endCursor\`, or an edge's \`cursor\`. Keep
  the other arguments unchanged.
  """
  after: String`;

export const LISTINGS = `
extend type Query {
  "Lists keys in byte order, one page at a time. By default, all pages are read at the revision of the first page."
  keys(
    ${PREFIX}
    ${KEY_BOUNDS}
    """
    A separator that groups keys into folders. For example, with / the keys users/ada and users/bob
    are not listed as entries. Their folder users/ is listed once in \`prefixes\` instead.
    Separators within \`prefix\` itself are ignored.
    """
    delimiter: String
    """
    Returns only every Nth key, starting with the first. Use this to split a range into equal parts.
    With this argument, you can select only the entry fields \`id\`, \`namespace\`, \`key\`,
    \`version\` and \`modRevision\`.
    """
    every: Int
    ${FIRST}
    ${AFTER}
    ${PRESENT}
    "If true, lists keys in descending order. Default: false."
    reverse: Boolean
    ${namespaceOf('keys')}
    ${REVISION_OR_TIME}
    ${CONSISTENCY}
    ${MIN_REVISION}
  ): EntryConnection
  "Lists the versions of one key, newest first, including its deletions and expirations."
  history(
    "The key whose versions are listed."
    key: String!
    ${FIRST}
    ${AFTER}
    ${namespaceOf('key')}
    ${CONSISTENCY}
    ${MIN_REVISION}
  ): EntryConnection
  "Lists the namespaces that contain at least one key."
  namespaces(
    ${CONSISTENCY}
    ${MIN_REVISION}
  ): [Namespace!]
}

"""
A page of entries, as a Relay connection. The \`keys\` query is cheaper if you select only \`id\`,
\`namespace\`, \`key\`, \`version\` and \`modRevision\`, because no values are read then.
"""
type EntryConnection {
  "The entries with their cursors."
  edges: [EntryEdge!]!
  "The entries of this page, without cursors."
  nodes: [Entry!]!
  "The cursors of a page, and whether another page follows."
  pageInfo: PageInfo!
  """
  The number of results across all pages. With \`delimiter\`, a folder counts as one result. With
  \`every\`, only the sampled keys count. Requires a scan of all matching keys. Null for
  \`history\`.
  """
  totalCount: BigInt
  """
  The folders in this page, if the query has a \`delimiter\`. For example, with the delimiter /, the
  folder users/ is listed here in place of the keys users/ada and users/bob.
  """
  prefixes: [String!]!
  "The store revision at which the data was read."
  revision: BigInt
  """
  The oldest store revision that can still be read. Earlier history has been discarded. Set only by
  the \`history\` query.
  """
  oldest: BigInt
}

"A separate key space within the store."
type Namespace {
  "The name of the namespace."
  name: String!
  "The number of keys in the namespace."
  keys: BigInt!
  "The total size of the keys and their values, in bytes."
  bytes: BigInt!
}

"An entry with its pagination cursor."
type EntryEdge {
  "The cursor of this entry. Pass it as \`after\` to fetch the entries that follow."
  cursor: String!
  "The entry at this position in the page."
  node: Entry!
}

"The cursors of a page, and whether another page follows."
type PageInfo {
  "Whether more entries follow."
  hasNextPage: Boolean!
  "Whether this page was requested with an \`after\` cursor."
  hasPreviousPage: Boolean!
  "The cursor of the first entry."
  startCursor: String
  "The cursor at the end of this page. Pass it as \`after\` to fetch the next page."
  endCursor: String
}
`;
