/**
 * The causes of CONDITION_FAILED. Every protocol sends one as `reason`, so that a program can tell
 * a lost race from a refusal that no retry overcomes. The reference page is generated from this
 * table. A released name is never changed or reused.
 */
export const CONDITION_REASONS = {
  mismatch:
    'A condition of the request does not hold: the revision, version, existence or value is another. Read again, then decide whether to retry.',
  'lease-full': 'The lease has as many keys as it can hold. Use another lease.',
  'lease-exists': 'A lease with the requested id exists.',
  'not-an-integer': 'The value of an addition is not an integer, or the sum is out of range.',
  'not-json': 'The stored value cannot be patched. Write the whole value with a put.',
  'lock-held': 'Another lease holds the lock. Wait for its release.',
  'not-a-lock': 'An ordinary key has the name of the lock. Delete it, or choose another name.',
  'sum-overflow': 'A sum overflows a 64-bit float. Select fewer values.',
  'series-damaged': 'A key of the series was not written by an append. Restore or delete it.',
  'series-overlap': 'Too many appends overlap in time. Read a shorter range.',

  'name-taken': 'An index or a sink of this name exists with other settings.',
  'definitions-full': 'The store has no room for another index, schema or sink.',
  'index-building': 'An index is being built. Retry when it is ready.',
  'index-failed': 'The index could not be built.',
  'index-removed': 'The index was removed or replaced while it was in use.',
  'incompatible-schema': 'The schema breaks the compatibility rule of its prefix.',
  'sink-paused': 'The sink is paused.',
  'role-in-use': 'Users have the role that is to be deleted.',
  lockout: 'The change would leave no administrator who can log in.',
  'rules-rejected': 'The store has rejected the users and roles.',

  'not-configured': 'The operation needs another configuration or layout.',
  'upgrade-pending': 'The operation needs an upgrade of some processes, or of the other region.',
  'not-empty': 'The operation needs a store or a namespace without data.',
  'quota-too-small': 'The import does not fit the quota of its namespace.',
  'master-key-mismatch': 'The members have different encryption keys.',
  'no-majority': 'After the change, no majority of the voters would answer.',
  'not-a-voter': 'Only a voter can lead.',
  'member-unhealthy': 'The member does not answer, or cannot write to its disk.',
  'member-behind': 'The member has not caught up. Retry when it has.',
  'storages-behind': 'Too few storages of the resulting voters have caught up. Retry soon.',

  'wrong-role': 'The role or state of a region or namespace does not allow the operation.',
  'unsent-writes': 'The other region lacks writes of an active-active namespace.',
  'wrong-peer': 'The other store is not the expected one. Check its address.',
  'peer-denied': 'The other region has rejected the credentials of this gateway.',
  'peer-unavailable': 'The other region has failed a step of the switch.',
  'peer-refused': 'The other region has refused the operation, without a known reason.',
  'copy-incomplete': 'The standby does not have all data of the primary yet.',
  'sinks-behind': 'Sinks have changes to deliver before the switch.',
  'switch-unfinished':
    'The primary is demoted, but the copy, an index or a sink has not caught up.',
  'rolled-back': 'A store was restored, or has lost writes that it had acknowledged.',
  'replication-stopped': 'The replication of the namespace has stopped. Join the regions again.',
  superseded: 'Another request or gateway has taken over.',
} as const;

export type ConditionReason = keyof typeof CONDITION_REASONS;

export function isConditionReason(name: unknown): name is ConditionReason {
  return typeof name === 'string' && Object.hasOwn(CONDITION_REASONS, name);
}
