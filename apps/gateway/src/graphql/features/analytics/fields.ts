/** Schema fields for storage usage, hot keys and aggregates of values. */
import {
  CONSISTENCY,
  CURSOR,
  PREFIX,
  REVISION_OR_TIME,
  namespaceOf,
} from '../../schema/shared-arguments.ts';

const SCAN_ARGUMENTS = `
    ${PREFIX}
    ${namespaceOf('keys')}
    ${REVISION_OR_TIME}
    """
    If true, a scan that runs out of time returns a partial result, with a \`nextCursor\` to
    continue from. If false (the default), such a scan fails with DEADLINE_EXCEEDED.
    """
    paged: Boolean
    ${CURSOR}
    ${CONSISTENCY}
    """
    The minimum store revision for this read. The read waits until the store has reached that
    revision. To be sure to see your own write, pass its revision. Required with SESSION
    consistency.
    """
    minRevision: BigInt`;

const PAGE_FIELDS = `
  "The store revision at which the data was read."
  revision: BigInt!
  """
  The cursor to pass as \`cursor\` to continue a \`paged\` scan, or null if the scan is complete.
  Each page covers only the keys scanned for it, so combine all pages to get the totals.
  """
  nextCursor: String`;

const AGGREGATE_FIELDS = `
  "The number of aggregated values."
  count: BigInt!
  "The sum of the aggregated numbers, or null if there are none."
  sum: Float
  "The smallest of the aggregated numbers, or null if there are none."
  min: Float
  "The largest of the aggregated numbers, or null if there are none."
  max: Float`;

export const ANALYTICS = `
extend type Query {
  "Reports the key count, total size and largest folders under a prefix. All keys are read at the same revision."
  usage(${SCAN_ARGUMENTS}
    "The separator that groups keys into folders, such as /. Default: each key is its own group."
    delimiter: String
    "The maximum number of groups (folders or single keys) to return, up to 1,000. Default: 100."
    limit: Int
  ): Usage!
  "Computes the count, sum, minimum and maximum of a numeric field in JSON values. All keys are read at the same revision."
  aggregate(${SCAN_ARGUMENTS}
    """
    A JSON pointer to the number to aggregate in each value, such as /price. If omitted, each value
    must be a plain number. A query with \`groupBy\` may also omit it, and then only counts the keys
    in each group.
    """
    field: String
    """
    A JSON pointer to the string, integer or boolean to group by. At most 1,000 groups are allowed.
    Default: no grouping.
    """
    groupBy: String
  ): Aggregate!
  "Lists the keys that were read and written most often through this gateway in the last minute."
  hotKeys(
    "Reports only keys in this namespace. Default: all namespaces."
    onlyNamespace: String
    "The maximum number of keys to return, up to 100. Default: 20."
    limit: Int
  ): HotKeys!
}

"The number and size of the keys under a prefix."
type Usage {
  "The number of keys under the prefix."
  keys: BigInt!
  "The total size of the keys and their values, in bytes."
  bytes: BigInt!
  """
  The folders and single keys under the queried prefix, largest first. The \`delimiter\` argument
  groups keys into folders.
  """
  groups: [UsageGroup!]!${PAGE_FIELDS}
}

"The usage of one folder (keys with a common prefix), or of a single key outside any folder."
type UsageGroup {
  """
  The name of the folder, such as users/, or of the single key.
  """
  name: String!
  """
  True for a folder (keys with a common prefix), and false for a single key.
  """
  folder: Boolean!
  "The number of keys in this folder (keys with a common prefix), or 1 for a single key."
  keys: BigInt!
  "The total size of the keys and their values, in bytes."
  bytes: BigInt!
}

"The count, sum, minimum and maximum of all values that could be aggregated."
type Aggregate {${AGGREGATE_FIELDS}
  "The aggregates for each distinct value of the \`groupBy\` field. Empty without \`groupBy\`."
  groups: [AggregateGroup!]!
  "The keys that could not be aggregated, counted by reason."
  skipped: [SkippedKeys!]!${PAGE_FIELDS}
}

"The aggregates of the keys that have the same value in the \`groupBy\` field."
type AggregateGroup {
  "The value of the \`groupBy\` field for this group, as JSON text."
  group: String!${AGGREGATE_FIELDS}
}

"A summary of the keys that the \`aggregate\` query skipped for the same reason."
type SkippedKeys {
  """
  The reason why the keys were left out of the aggregate:
  - \`not_json\`: the value is not valid JSON.
  - \`too_deep\`: the value is nested more than 64 levels deep.
  - \`duplicate_member\`: an object in the value has the same member name twice.
  - \`large\`: the value exceeds 320 KiB.
  - \`compressed\`: the value is stored with a content encoding, such as gzip.
  - \`no_field\`: the field to aggregate is missing or null.
  - \`not_a_number\`: the field to aggregate is not a number, or is beyond the range of a float.
  - \`no_group\`: the field to group by is missing, or is not a boolean, an exact integer or a
    string of up to 256 characters.
  """
  reason: String!
  """
  The number of keys that were skipped for this reason.
  """
  keys: BigInt!
  """
  The first key that was skipped for this reason, as an example.
  """
  firstKey: String!
}

"The most frequently accessed keys at one gateway."
type HotKeys {
  "The name of the gateway whose requests were counted. Other gateways are not included."
  gateway: String!
  "The length of the recent period in which \`hotKeys\` counted reads and writes, in seconds."
  seconds: Int!
  "The most accessed keys, busiest first. Includes only keys that the caller may list."
  keys: [HotKey!]!
}

"""
The access counts of one key at the answering gateway in the last 50 to 60 seconds. Under load, the
counts are estimated by sampling.
"""
type HotKey {
  "The namespace of the key."
  namespace: String!
  "The key that was accessed. It does not necessarily exist in the store."
  key: String!
  """
  The number of reads of the key through the answering gateway in the last 50 to 60 seconds,
  including those in batches and transactions. Under load, it is an estimate.
  """
  reads: BigInt!
  """
  The number of puts, deletes and other changes to the key through the answering gateway in the last
  50 to 60 seconds. Range deletes are not counted. Under load, it is an estimate.
  """
  writes: BigInt!
}
`;
