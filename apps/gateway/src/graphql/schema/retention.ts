/** How much history is kept. */
export const RETENTION = `
extend type Query {
  "Reads the history retention policy and the oldest readable revision."
  retention: Retention!
}

extend type Mutation {
  """
  Sets the history retention policy. The cluster automatically discards history that exceeds the
  policy's age or revision limit.
  """
  setRetention(
    "The new history retention policy."
    input: SetRetentionInput!
  ): Retention!
  """
  Discards the history before a revision immediately, in all namespaces. The last two minutes of
  history are always kept, so less may be discarded than you ask for. \`oldest\` in the result is the
  oldest revision that is still readable. The given revision must be from 1 to the current one.
  """
  compact(
    "The revision before which history is discarded."
    input: CompactInput!
  ): Compacted!
}

"""
The history retention policy. History beyond the age limit or the revision limit is discarded, but
the last two minutes are always kept.
"""
type Retention {
  "The time for which history stays readable, in seconds. 0 means no age limit."
  ageSeconds: BigInt!
  "The maximum number of past revisions to keep. 0 means no limit."
  revisions: BigInt!
  "The oldest revision that can be read."
  oldest: BigInt!
  "The time when the oldest readable revision was written. Null if no history has been discarded yet."
  oldestAt: DateTime
  "The current revision of the store."
  revision: BigInt!
}

"The result of \`compact\`: the range of history that remains."
type Compacted {
  "The oldest revision that can be read now."
  oldest: BigInt!
  "The time when the oldest readable revision was written. Null if no history has been discarded yet."
  oldestAt: DateTime
  "The current revision of the store."
  revision: BigInt!
  "Where compaction stopped, why, and what to do. Null if it has reached the requested revision."
  warning: String
}

"The new history retention policy."
input SetRetentionInput {
  "The time for which history stays readable, in seconds: at least 120, or 0 for no age limit."
  ageSeconds: BigInt!
  "The maximum number of past revisions to keep. 0 means no limit."
  revisions: BigInt!
}

"The revision before which history is discarded."
input CompactInput {
  """
  The oldest revision to keep, from 1 to the current revision. The store may keep more: it never
  discards the last two minutes of history, or history that is still in use.
  """
  revision: BigInt!
  """
  Whether the members also give up the log that no backup has archived, to free disk space. The
  times that it covers can then never be restored. Also needs the permission to write backups.
  """
  discardUnarchived: Boolean
}
`;
