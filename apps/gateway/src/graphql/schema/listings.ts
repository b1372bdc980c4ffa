/** Listings of keys, in pages. */
export const LISTINGS = `
extend type Query {
  "Keys in the order of their bytes, a page at a time. Pages that follow each other by cursor show one revision."
  keys(
    "Keys that begin with it; all when it is left out."
    prefix: String
    "Of these, those from it on."
    start: String
    "Of these, those before it."
    end: String
    "Keys that share what comes before the next delimiter behind the prefix are answered once, in prefixes."
    delimiter: String
    "Only the first key and each Nth after it, which split the range. Ask only for keys, versions and revisions then."
    every: Int
    "1 to 1000 entries in a page; a page ends at 3.5 MiB, too."
    first: Int = 100
    "The endCursor of the page before, or the cursor of an entry; all other arguments stay as they were."
    after: String
    "With true, each page reads the present instead of the revision of the first page. Use it with a normalised cache, so that mutations and events update every row."
    present: Boolean
    "From the last key to the first one."
    reverse: Boolean
    "\\"default\\" when it is left out."
    namespace: String
    "Read the past: the keys as they were in this revision of the store."
    revision: BigInt
    "How new the answer is."
    consistency: Consistency = LINEARIZABLE
    "Wait until the store has reached this revision."
    minRevision: BigInt
  ): EntryConnection
  "The versions of one key, the newest first, with its removals."
  history(
    "The key itself."
    key: String!
    "1 to 1000 versions in a page; a page ends at 3.5 MiB, too."
    first: Int = 100
    "The endCursor of the page before, or the cursor of an entry."
    after: String
    "\\"default\\" when it is left out."
    namespace: String
    "How new the answer is."
    consistency: Consistency = LINEARIZABLE
    "Wait until the store has reached this revision."
    minRevision: BigInt
  ): EntryConnection
  "The namespaces that have a key."
  namespaces(
    "How new the answer is."
    consistency: Consistency = LINEARIZABLE
    "Wait until the store has reached this revision."
    minRevision: BigInt
  ): [Namespace!]
}

"A page of entries, as Relay's clients take it. Where only keys, versions and revisions are asked, no value is read."
type EntryConnection {
  "The entries with their cursors."
  edges: [EntryEdge!]!
  "The entries alone."
  nodes: [Entry!]!
  "Whether and where it goes on."
  pageInfo: PageInfo!
  "How many keys there are, all pages together. It looks at each of them. Null of a history."
  totalCount: BigInt
  "What the keys share up to the delimiter, each once."
  prefixes: [String!]!
  "The revision of the store that was read."
  revision: BigInt
  "Of a history: versions are kept from this revision on, and the one that was current then."
  oldest: BigInt
}

"A part of the store whose keys are its own."
type Namespace {
  "Its name."
  name: String!
  "How many keys it has."
  keys: BigInt!
  "Of its keys and their values."
  bytes: BigInt!
}

"An entry of a page."
type EntryEdge {
  "The next page begins behind this entry when it is given as after."
  cursor: String!
  "The entry itself."
  node: Entry!
}

"Whether and where a page goes on."
type PageInfo {
  "Whether more entries follow."
  hasNextPage: Boolean!
  "Whether a cursor led to this page."
  hasPreviousPage: Boolean!
  "The cursor of the first entry."
  startCursor: String
  "With this as after, the next page follows."
  endCursor: String
}
`;
