/** Transactions: changes to several keys in one revision. */
import { IDEMPOTENCY_KEY, MESSAGE, namespaceOf } from './shared-arguments.ts';

export const TRANSACTIONS = `
extend type Mutation {
  """
  Runs several operations atomically, in one revision. A transaction has one of two forms:
  - A list of \`operations\`. If a condition of any operation is not met, the transaction fails with
    CONDITION_FAILED.
  - If-then-else. If all comparisons in \`compare\` are true, the \`success\` operations run.
    Otherwise the \`failure\` operations run.
  """
  transaction(
    "The transaction to run: at most 4,096 operations, and at most 352 KiB excluding their values."
    input: TransactionInput!
  ): TransactionPayload
}

"The operations and conditions of a transaction."
input TransactionInput {
  ${namespaceOf('keys')}
  """
  The operations to run atomically. If any operation's \`conditions\` are not met, none runs and the
  transaction fails with CONDITION_FAILED. Each key may be written at most once. Cannot be combined
  with \`compare\`, \`success\` or \`failure\`, which form an if-then-else transaction.
  """
  operations: [OperationInput!]
  """
  The comparisons to evaluate. If all are true, the \`success\` operations run; otherwise the
  \`failure\` operations run.
  """
  compare: [CompareInput!]
  "The operations to run if all comparisons in \`compare\` are true."
  success: [OperationInput!]
  "The operations to run if any comparison in \`compare\` is false."
  failure: [OperationInput!]
  """
  Requires that these ranges are as they were read. With \`operations\`, a changed range fails the
  transaction with CONDITION_FAILED. Otherwise it counts as a false comparison.
  """
  ifUnchanged: [RangeConditionInput!]
  ${IDEMPOTENCY_KEY}
  ${MESSAGE}
}

"""
Holds if no key of a range is newer than \`revision\`, and the range has \`count\` keys. So it fails
after a write, a delete or an expiry there. Without \`prefix\`, \`start\` and \`end\`, the range is
the whole namespace.
"""
input RangeConditionInput {
  "Selects only keys with this prefix."
  prefix: String
  "Inclusive lower bound of the key range."
  start: String
  "Exclusive upper bound of the key range."
  end: String
  "The \`revision\` of the listing that has read the range."
  revision: BigInt!
  "The number of keys in all pages of that listing."
  count: BigInt!
}

"The type of an operation in a transaction."
enum OperationType {
  "Writes the key."
  PUT
  "Deletes the key."
  DELETE
  "Reads the key, including changes made by earlier operations of the transaction."
  GET
  "Adds \`by\` to the key's value, which must be a decimal integer. A key that does not exist counts as 0."
  ADD
}

"An operation on one key in a transaction."
input OperationInput {
  "The operation to apply."
  type: OperationType!
  "The key to operate on."
  key: String!
  "The value of a PUT, as text. Set only one of \`text\`, \`json\` and \`value\`."
  text: String
  "The value of a PUT, as JSON. If set, the content type defaults to application/json."
  json: JSON
  "The value of a PUT, as base64-encoded bytes."
  value: Bytes
  """
  The media type that a PUT stores with the value. Default: application/octet-stream, or
  application/json with \`json\`.
  """
  contentType: String
  "The compression that the client has applied to the value of a PUT: gzip, br or zstd. Default: none."
  contentEncoding: String
  "The tags that a PUT stores with the key: at most 16, with unique names."
  tags: [TagInput!]
  "The time to live in seconds, for a PUT or for an ADD that creates the key. Default: the key does not expire."
  ttlSeconds: BigInt
  "If true, a PUT keeps the key's current time to live or lease. Cannot be combined with \`ttlSeconds\` or \`lease\`."
  keepTtl: Boolean
  "The id of a lease that a PUT attaches the key to, instead of a time to live. The key expires with the lease."
  lease: BigInt
  """
  The amount that an ADD adds to the key's value; may be negative. Default: 0. If you use a
  variable, declare it as required, so that a forgotten value is an error.
  """
  by: BigInt
  """
  Preconditions on the key. If one is not met, the whole transaction fails. Allowed only in a
  transaction's \`operations\` list, not in its \`success\` or \`failure\` list.
  """
  conditions: OperationConditionsInput
}

"""
Preconditions on a key. If one is not met, nothing is written and the mutation fails with
CONDITION_FAILED.

A null condition is skipped. To keep a forgotten variable from skipping a check, declare it as
required: \`$version: BigInt!\`.
"""
input OperationConditionsInput {
  "If true, the key must exist. If false, it must not exist."
  exists: Boolean
  "The version that the key must have. 0 requires that the key does not exist."
  version: BigInt
  "The revision in which the key must have been last written."
  modRevision: BigInt
  "The value that the key must have, as text."
  text: String
  """
  The value that the key must have, as JSON. It is serialised without white space and compared with
  the stored bytes, so the order of members matters.
  """
  json: JSON
  "The value that the key must have, as base64-encoded bytes."
  value: Bytes
}

"""
A comparison of one property of a key with an operand. If the key does not exist, its version and
revisions are 0, and any comparison of its value is false.
"""
input CompareInput {
  "The key whose property is compared."
  key: String!
  "The property of the key to compare."
  target: CompareTarget!
  "The comparison operator."
  op: CompareOp = EQUAL
  """
  The number to compare with. For the target EXISTS, use 1 (the key exists) or 0 (it does not). For
  VALUE, it acts like \`decimal\`.
  """
  number: BigInt
  """
  The number to compare with the key's stored value, such as "100" or "-0.5", if \`target\` is VALUE.
  All its digits count. If the stored value is no number, the comparison is false.
  """
  decimal: String
  "The text to compare with the key's stored value, if \`target\` is VALUE."
  text: String
  """
  The JSON to compare with the key's stored value, if \`target\` is VALUE. A number acts like
  \`decimal\`. Anything else is serialised without white space and compared with the stored bytes, so
  the order of members matters.
  """
  json: JSON
  "The bytes to compare with the key's stored value, if \`target\` is VALUE."
  value: Bytes
}

"The property of the key to compare."
enum CompareTarget {
  """
  The version of the key: 1 at creation, incremented by every write, and 0 if the key does not
  exist.
  """
  VERSION
  "The revision in which the key was created."
  CREATE_REVISION
  "The revision of the last write to the key."
  MOD_REVISION
  "The value of the key. It is compared as a number with a number, and otherwise byte for byte."
  VALUE
  "The existence of the key: 1 if it exists, otherwise 0."
  EXISTS
}

"The comparison operator."
enum CompareOp {
  "The compared property of the key, such as its version, equals the value given in the comparison."
  EQUAL
  """
  The compared property of the key, such as its version, differs from the value given in the
  comparison.
  """
  NOT_EQUAL
  """
  The compared property of the key, such as its version, is less than the value given in the
  comparison.
  """
  LESS
  """
  The compared property of the key, such as its version, is greater than the value given in the
  comparison.
  """
  GREATER
}

"The result of \`transaction\`."
type TransactionPayload {
  "Whether all comparisons in \`compare\` were true, so that \`success\` ran instead of \`failure\`."
  succeeded: Boolean!
  "The store revision that the transaction created. If nothing was changed, the revision at which the transaction was evaluated."
  revision: BigInt!
  "The results of the operations that ran, in request order."
  results: [OperationResult!]!
}

"The result of one operation in a transaction."
type OperationResult {
  "The type of the operation that ran."
  type: OperationType!
  "The key that this result belongs to."
  key: String!
  "The new version of the key. Set only for PUT and ADD."
  version: BigInt
  "Whether the key existed before the operation. Set only for DELETE."
  existed: Boolean
  "The value of the key after the addition. Set only for ADD."
  number: BigInt
  "The entry that a GET read. Null if the key does not exist, and for other operations."
  entry: Entry
  """
  The entry as the transaction left it, for updating a client cache. Later changes to the key are
  not included. Set only for PUT and ADD. Selecting this field requires permission to read the key.
  """
  written: Entry
  "The id of the entry. Use it to evict the entry from a normalised cache after a DELETE."
  entryId: ID!
}
`;
