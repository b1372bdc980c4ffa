/** Leases and locks. */
import { JSON_FIELD } from './json.ts';

export const LEASES = `
extend type Query {
  "A lease and the keys that end with it. LEASE_NOT_FOUND when it has ended."
  lease(
    "The id that leaseGrant answered."
    lease: BigInt!
    "\\"default\\" when it is left out."
    namespace: String
  ): Lease
  "As lease, but null without an error when it has ended."
  findLease(
    "The id that leaseGrant answered."
    lease: BigInt!
    "\\"default\\" when it is left out."
    namespace: String
  ): Lease
  "Who holds a lock. KEY_NOT_FOUND when it is free."
  lock(
    "The key that is the lock."
    name: String!
    "\\"default\\" when it is left out."
    namespace: String
  ): Lock
  "As lock, but null without an error when it is free."
  findLock(
    "The key that is the lock."
    name: String!
    "\\"default\\" when it is left out."
    namespace: String
  ): Lock
}

extend type Mutation {
  "Grants a lease: keys that are written with it end when it does."
  leaseGrant(
    "How long it lives."
    input: LeaseGrantInput!
  ): LeasePayload
  "Gives a lease its whole time again. LEASE_NOT_FOUND when it has ended."
  leaseKeepAlive(
    "The lease."
    input: LeaseInput!
  ): LeasePayload
  "Ends a lease at once: its keys are deleted, its locks are free."
  leaseRevoke(
    "The lease."
    input: LeaseRevokeInput!
  ): LeaseRevokePayload
  "Takes a lock until it is released or its lease ends. CONDITION_FAILED when another lease holds it."
  lockAcquire(
    "The lock, and who takes it."
    input: LockAcquireInput!
  ): LockAcquirePayload
  "Releases a lock. CONDITION_FAILED when another lease holds it."
  lockRelease(
    "The lock, and who holds it."
    input: LockReleaseInput!
  ): LockReleasePayload
}

"Keys that end together."
type Lease {
  "Its id."
  lease: BigInt!
  "Its whole time, from when more was asked for."
  ttlSeconds: BigInt!
  "When it ends if nothing asks for more time."
  expiresAt: DateTime!
  "At most 1000."
  keys: [String!]!
  "The revision of the store that was read."
  revision: BigInt!
}

"A lease to make."
input LeaseGrantInput {
  "1 second to 24 hours."
  ttlSeconds: BigInt!
  "Of all its keys; \\"default\\" when it is left out."
  namespace: String
  "The same with the same idempotency key is done once within 24 hours."
  idempotencyKey: String
}

"A lease that lives."
type LeasePayload {
  "Its id."
  lease: BigInt!
  "Its whole time."
  ttlSeconds: BigInt!
  "When it ends if nothing asks for more time."
  expiresAt: DateTime!
}

"Names a lease."
input LeaseInput {
  "The id that leaseGrant answered."
  lease: BigInt!
  "\\"default\\" when it is left out."
  namespace: String
}

"A lease to end."
input LeaseRevokeInput {
  "The id that leaseGrant answered."
  lease: BigInt!
  "\\"default\\" when it is left out."
  namespace: String
  "The same with the same idempotency key is done once within 24 hours."
  idempotencyKey: String
}

"What ended with a lease."
type LeaseRevokePayload {
  "How many keys it had."
  deleted: Int!
  "The revision of the store afterwards."
  revision: BigInt!
}

"A lock that is held."
type Lock {
  "The key that is the lock."
  name: String!
  "What its holder wrote, as text; null where it is not UTF-8."
  text: String
  ${JSON_FIELD}
  "What its holder wrote."
  value: Bytes!
  "The fencing revision of the holder: the createRevision of the key."
  revision: BigInt!
  "With it the lock ends."
  lease: BigInt
}

"A lock to take."
input LockAcquireInput {
  "The key that is the lock."
  name: String!
  "\\"default\\" when it is left out."
  namespace: String
  "The lock is free when it ends."
  lease: BigInt!
  "What others read of the holder, as text. Give at most one of text, json and value."
  text: String
  "The same as JSON."
  json: JSON
  "The same as bytes."
  value: Bytes
  "Wait until the lock is free, for most of the time that the request may take."
  wait: Boolean
}

"A lock that was taken."
type LockAcquirePayload {
  "The key that is the lock."
  name: String!
  "The fencing revision: compare it with the createRevision of the key in the transactions that the lock guards."
  revision: BigInt!
}

"A lock to release."
input LockReleaseInput {
  "The key that is the lock."
  name: String!
  "\\"default\\" when it is left out."
  namespace: String
  "The lease that holds it."
  lease: BigInt!
}

"What became of a lock."
type LockReleasePayload {
  "Whether it was held."
  existed: Boolean!
  "The revision of the store afterwards."
  revision: BigInt!
}
`;
