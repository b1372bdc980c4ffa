/** Converts a rejection by the cluster to a `Failure`, the same for every protocol. */
import { conditionFailed, type Failure, failure } from '@kvstore/contract';
import { RejectCode, type Rejected, violatedIndex } from '@kvstore/state-machine';
import { assertNever, phrase } from '@kvstore/std';

/** The `reason` of a value that an index cannot read. */
export const NOT_INDEXABLE = 'not-indexable';

const RETRY_AFTER_MS = 1_000;
const CONFLICT = 409;
const USE_PUT = 'Write the whole value with a put instead.';
const FREE_NAMESPACE = 'Delete keys there, or have the quota raised with `kvstore quota set`.';
const FREE_FOLDER =
  'Delete keys in that folder, or have the quota raised with `kvstore quota set --each`.';
const ASK_FOR_ROOM = 'Ask an administrator to make room, or to raise the quota.';

export function keyNotFound(revision: number): Failure {
  return failure('KEY_NOT_FOUND', 'There is no such key in this namespace.', {
    extra: { revision },
  });
}

export function leaseNotFound(revision: number): Failure {
  const detail = 'There is no such lease in this namespace: it may have expired or been revoked.';
  return failure('LEASE_NOT_FOUND', detail, { extra: { revision } });
}

/** With `mayDelete` false, no remedy asks the caller to delete keys. */
export function failureOfRejection(outcome: Rejected, { mayDelete = true } = {}): Failure {
  switch (outcome.code) {
    case RejectCode.invalidArgument:
      return failure('INVALID_ARGUMENT', outcome.detail);
    case RejectCode.conditionFailed:
      return mismatch(outcome);
    case RejectCode.idempotencyConflict:
      return failure(
        'IDEMPOTENCY_CONFLICT',
        'The idempotency key was used for another request: send a new one with each new request.',
      );
    case RejectCode.keyNotFound:
      return keyNotFound(outcome.revision);
    case RejectCode.notAnInteger:
      return conditionFailed('not-an-integer', `Nothing was changed: ${outcome.detail}.`);
    case RejectCode.notJson:
      return conditionFailed('not-json', `Nothing was changed: ${outcome.detail}. ${USE_PUT}`, {
        http: CONFLICT,
      });
    case RejectCode.tooLargeToPatch:
      return failure('VALUE_TOO_LARGE', `Nothing was changed: ${outcome.detail}. ${USE_PUT}`);
    case RejectCode.leaseNotFound:
      return leaseNotFound(outcome.revision);
    case RejectCode.leaseFull:
      return conditionFailed(
        'lease-full',
        `Nothing was changed: ${outcome.detail}. Use another lease.`,
      );
    case RejectCode.notEmpty:
      return conditionFailed('not-empty', `Nothing was changed: ${outcome.detail}.`);
    case RejectCode.definitionsFull:
      return conditionFailed('definitions-full', `Nothing was changed: ${outcome.detail}.`);
    case RejectCode.leaseExists:
      return conditionFailed('lease-exists', `Nothing was changed: ${outcome.detail}.`);
    case RejectCode.futureRevision:
      return invalidArgument('future-revision', outcome);
    case RejectCode.duplicateKey:
      return invalidArgument('duplicate-key', outcome);
    case RejectCode.tooManyKeys:
      return invalidArgument('too-many-keys', outcome);
    case RejectCode.revisionCompacted:
      return failure('REVISION_COMPACTED', `Nothing was changed: ${outcome.detail}.`, {
        // For this code, `actualModRevision` holds the oldest readable revision.
        extra: { oldest: outcome.actualModRevision },
      });
    case RejectCode.uploadNotFound:
      return failure(
        'UNAVAILABLE',
        `Nothing was changed: ${outcome.detail}. Send the value again.`,
      );
    case RejectCode.uploadsFull:
      return failure('OVERLOADED', `Nothing was changed: ${outcome.detail}.`, {
        retryAfterMs: RETRY_AFTER_MS,
      });
    case RejectCode.quotaExceeded:
      return failure(
        'QUOTA_EXCEEDED',
        `Nothing was changed: ${outcome.detail}. ${mayDelete ? FREE_NAMESPACE : ASK_FOR_ROOM}`,
      );
    case RejectCode.folderQuotaExceeded:
      return failure(
        'QUOTA_EXCEEDED',
        `Nothing was changed: ${outcome.detail}. ${mayDelete ? FREE_FOLDER : ASK_FOR_ROOM}`,
        { extra: { reason: 'folder-quota' } },
      );
    case RejectCode.activeActive:
      return failure(
        'INVALID_ARGUMENT',
        `Nothing was changed: ${outcome.detail}. Use another namespace for that.`,
      );
    // The detail ends with "and takes no writes", which the advice below refers to.
    case RejectCode.notPrimary:
      return failure(
        'NOT_PRIMARY',
        `Nothing was changed: ${outcome.detail}. Send them to the primary.`,
      );
    case RejectCode.uniqueViolation:
      return failure('UNIQUE_VIOLATION', `Nothing was changed: ${outcome.detail}.`, {
        extra: { index: violatedIndex(outcome) },
      });
    case RejectCode.indexBuilding:
      return failure(
        'UNAVAILABLE',
        `Nothing was changed: ${outcome.detail}. Try again when the index is ready.`,
        { retryAfterMs: RETRY_AFTER_MS },
      );
    case RejectCode.scanOutdated:
      return failure(
        'UNAVAILABLE',
        phrase`Nothing was changed: too many keys were written while the ranges of {if_unchanged} were checked. Try again.`,
      );
    case RejectCode.notIndexable:
      return failure(
        'INVALID_ARGUMENT',
        `Nothing was changed: ${outcome.detail}. Correct the value, or use a key outside the prefix of the index.`,
        { extra: { reason: NOT_INDEXABLE } },
      );
    case RejectCode.workLimit:
      return aboveWorkLimit(outcome, 'Change fewer keys at a time');
    case RejectCode.leaseWorkLimit:
      return aboveWorkLimit(outcome, 'Spread the keys over more leases');
    // The gateway checks the request again and retries, so clients rarely see the following
    // rejections.
    case RejectCode.deferred:
    case RejectCode.accessChanged:
    case RejectCode.schemasChanged:
    case RejectCode.valueChanged:
    case RejectCode.featureLevel:
      return failure('UNAVAILABLE', `Nothing was changed: ${outcome.detail}.`);
    default:
      return assertNever(outcome.code);
  }
}

function aboveWorkLimit({ detail }: Rejected, remedy: string): Failure {
  return failure(
    'VALUE_TOO_LARGE',
    `Nothing was changed: ${detail}. ${remedy}, or have the limit raised with \`kvstore work-limit set\`.`,
    { extra: { reason: 'work-limit' } },
  );
}

function invalidArgument(reason: string, { detail }: Rejected): Failure {
  return failure('INVALID_ARGUMENT', `Nothing was changed: ${detail}.`, { extra: { reason } });
}

/** Reports the current state of the key, so that the client can decide without another read. */
function mismatch(outcome: Rejected): Failure {
  const { actualModRevision, actualVersion, revision } = outcome;
  const state = describeKeyState(actualVersion, actualModRevision);
  return conditionFailed('mismatch', `A condition does not hold: ${state}.`, {
    extra: { mod_revision: actualModRevision, version: actualVersion, revision },
  });
}

export function describeKeyState(version: number, modRevision: number): string {
  return version === 0
    ? 'the key does not exist'
    : `the key has mod revision ${modRevision} and version ${version}`;
}
