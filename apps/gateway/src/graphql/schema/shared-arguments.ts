/** The arguments and input fields that several files of the schema declare. */

export function namespaceOf(subject: string): string {
  return `"The namespace of the ${subject}. Default: \`default\`." namespace: String`;
}

export const CONSISTENCY = `
  "The consistency level of the read. Default: LINEARIZABLE, except at an edge, which answers from its copy."
  consistency: Consistency`;

export const MIN_REVISION = `
  """
  The minimum store revision for this read. The read waits until the store has reached that
  revision. To be sure to see your own write, pass its revision. Required with SESSION
  consistency.
  """
  minRevision: BigInt`;

export const REVISION_OR_TIME = `
  "The store revision to read at, for a historical read. Default: the current revision."
  revision: BigInt
  """
  Reads at the last revision at or before this time, such as \`2026-12-23T02:10:00Z\`. Cannot be
  combined with \`revision\`.
  """
  time: String`;

export const PREFIX = `
  "Selects only keys with this prefix. Default: all keys."
  prefix: String`;

export const KEY_BOUNDS = `
  "Inclusive lower bound of the key range. Can be combined with \`prefix\`."
  start: String
  "Exclusive upper bound of the key range. Can be combined with \`prefix\`."
  end: String`;

export const INDEX_BOUNDS = `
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
  to: String`;

export const FIRST = `
  "The maximum number of entries in a page, 1 to 1,000. A page is also limited to 3.5 MiB."
  first: Int = 100`;

export const PRESENT = `
  """
  If true, each page shows the latest data. By default, all pages show the store as it was when
  the first page was read.

  Set this to true with a normalised client cache, such as Apollo's. Otherwise later pages may
  contain past versions of keys. These have separate ids, so the cache never updates them.
  """
  present: Boolean`;

export const CURSOR = `
  "The \`nextCursor\` of the previous page. Keep the other arguments unchanged."
  cursor: String`;

export const VALUE_AND_METADATA = `
  "The value as text. Set only one of \`text\`, \`json\` and \`value\`."
  text: String
  "The value as JSON. If set, the content type defaults to application/json."
  json: JSON
  "The value as base64-encoded bytes. Set only one of \`text\`, \`json\` and \`value\`."
  value: Bytes
  "The media type to store with the value. Default: application/octet-stream, or application/json with \`json\`."
  contentType: String
  "The compression that the client has applied to the value: gzip, br or zstd. Default: none."
  contentEncoding: String
  "The tags to store with the key: at most 16, with unique names."
  tags: [TagInput!]
  "The time to live of the key, in seconds. Default: the key does not expire."
  ttlSeconds: BigInt
  "If true, the key keeps its current time to live or lease. Cannot be combined with \`ttlSeconds\` or \`lease\`."
  keepTtl: Boolean
  """
  The id of a lease to attach the key to, instead of a time to live. The key is deleted when the
  lease expires or is revoked.
  """
  lease: BigInt`;

export const CONDITIONS = `
  "Preconditions on the key. If one is not met, nothing changes and the mutation fails with CONDITION_FAILED."
  conditions: ConditionsInput`;

export const IDEMPOTENCY_KEY = `
  "A unique token that makes retries safe: the same request with the same token is applied only once within 24 hours."
  idempotencyKey: String`;

export const MESSAGE = `
  "The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. Default: none."
  message: String`;

export const REMOVE_TTL = `"If true, the key no longer expires, and is detached from its lease. Cannot be combined with \`ttlSeconds\`."
  removeTtl: Boolean`;
