/** Leases and locks. */
import { IDEMPOTENCY_KEY, namespaceOf } from './shared-arguments.ts';

const LEASE = `
  "The lease id returned by \`leaseGrant\`."
  lease: BigInt!`;

const LOCK_NAME = `
  "The name of the lock, which is also the key that stores it."
  name: String!`;

export const LEASES = `
extend type Query {
  "Reads a lease and its attached keys. Fails with LEASE_NOT_FOUND if the lease has expired or was revoked."
  lease(
    ${LEASE}
    ${namespaceOf('lease')}
  ): Lease
  "Reads a lease and its attached keys. Returns null, without an error, if the lease has expired or was revoked."
  findLease(
    ${LEASE}
    ${namespaceOf('lease')}
  ): Lease
  "Reads the current holder of a lock. Fails with KEY_NOT_FOUND if the lock is free."
  lock(
    ${LOCK_NAME}
    ${namespaceOf('lock')}
  ): Lock
  "Reads the current holder of a lock. Returns null, without an error, if the lock is free."
  findLock(
    ${LOCK_NAME}
    ${namespaceOf('lock')}
  ): Lock
}

extend type Mutation {
  "Grants a lease. Keys attached to the lease are deleted when it expires or is revoked."
  leaseGrant(
    "The time to live and namespace of the new lease."
    input: LeaseGrantInput!
  ): LeasePayload
  "Renews a lease for its full time to live. Fails with LEASE_NOT_FOUND if it has expired or was revoked."
  leaseKeepAlive(
    "The lease to renew."
    input: LeaseInput!
  ): LeasePayload
  "Revokes a lease immediately, which deletes its keys and releases its locks."
  leaseRevoke(
    "The lease to revoke."
    input: LeaseRevokeInput!
  ): LeaseRevokePayload
  """
  Acquires a lock, which is held until it is released or its lease expires. Fails with
  CONDITION_FAILED if another lease holds the lock.
  """
  lockAcquire(
    "The lock to acquire, and the lease that will hold it."
    input: LockAcquireInput!
  ): LockAcquirePayload
  "Releases a lock. Fails with CONDITION_FAILED if another lease holds it."
  lockRelease(
    "The lock to release, and the lease that holds it."
    input: LockReleaseInput!
  ): LockReleasePayload
}

"A renewable time to live shared by a set of keys, which are deleted together when it expires."
type Lease {
  "The id of the lease."
  lease: BigInt!
  "The full time to live of the lease, in seconds. Each renewal restarts it."
  ttlSeconds: BigInt!
  "The time when the lease expires unless it is renewed."
  expiresAt: DateTime!
  "The keys attached to the lease. At most 1,000 are returned."
  keys: [String!]!
  "The store revision at which the data was read."
  revision: BigInt!
}

"The time to live and namespace of the new lease."
input LeaseGrantInput {
  "The time to live of the lease, in seconds: 1 to 86,400 (24 hours)."
  ttlSeconds: BigInt!
  ${namespaceOf('lease and of all its keys')}
  ${IDEMPOTENCY_KEY}
}

"A lease that was just granted or renewed."
type LeasePayload {
  "The id of the lease."
  lease: BigInt!
  "The full time to live of the lease, in seconds. Each renewal restarts it."
  ttlSeconds: BigInt!
  "The time when the lease expires unless it is renewed."
  expiresAt: DateTime!
}

"The lease to renew."
input LeaseInput {
  ${LEASE}
  ${namespaceOf('lease')}
}

"The lease to revoke."
input LeaseRevokeInput {
  ${LEASE}
  ${namespaceOf('lease')}
  ${IDEMPOTENCY_KEY}
}

"The result of \`leaseRevoke\`."
type LeaseRevokePayload {
  "The number of keys deleted with the lease."
  deleted: Int!
  "The store revision after the mutation."
  revision: BigInt!
}

"A currently held lock, with details of its holder."
type Lock {
  ${LOCK_NAME}
  "The value stored by the lock holder, as text. Null if it is not valid UTF-8."
  text: String
  "The value stored by the lock holder, parsed as JSON. Null if the value is not valid JSON, or if the \`pointer\` argument matches nothing."
  json(
    """
    A JSON pointer to the part of the lock holder's JSON value to return, such as /host. Default:
    the whole value.
    """
    pointer: String
  ): JSON
  "The value stored by the lock holder, as base64-encoded bytes."
  value: Bytes!
  """
  The holder's fencing token: a number that is higher for each new holder of the lock, so that
  writes from a former holder can be rejected. It is the \`createRevision\` of the lock's key.
  """
  revision: BigInt!
  "The id of the lease that holds the lock. The lock is released when the lease expires."
  lease: BigInt
}

"The lock to acquire, and the lease that will hold it."
input LockAcquireInput {
  ${LOCK_NAME}
  ${namespaceOf('lock')}
  "The id of the lease that will hold the lock. The lock is released when the lease expires."
  lease: BigInt!
  "Text that describes the lock holder to other clients. Set at most one of \`text\`, \`json\` and \`value\`."
  text: String
  "A JSON value that describes the lock holder to other clients. Set at most one of \`text\`, \`json\` and \`value\`."
  json: JSON
  "Bytes that describe the lock holder to other clients. Set at most one of \`text\`, \`json\` and \`value\`."
  value: Bytes
  "If true, waits for the lock to become free, for up to three quarters of the request timeout. Default: false."
  wait: Boolean
}

"The result of \`lockAcquire\`."
type LockAcquirePayload {
  ${LOCK_NAME}
  """
  The fencing token: a number that is higher for each new holder of the lock. To write only while
  you hold the lock, save this number. Then write in a transaction that checks that the lock's key
  still has this \`createRevision\`.
  """
  revision: BigInt!
}

"The lock to release, and the lease that holds it."
input LockReleaseInput {
  ${LOCK_NAME}
  ${namespaceOf('lock')}
  "The id of the lease that holds the lock."
  lease: BigInt!
}

"The result of \`lockRelease\`."
type LockReleasePayload {
  "Whether the lock was held before this request."
  existed: Boolean!
  "The store revision after the mutation."
  revision: BigInt!
}
`;
