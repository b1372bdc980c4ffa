/**
 * The operations for encryption at rest. A reseal (re-encryption with the current key) continues in
 * the background, and the status shows its progress.
 */
import { conditionFailed, failure, isFailure } from '@kvstore/contract';
import { phrase } from '@kvstore/std';
import { encryptionStatus, masterKeyMismatchWarning } from '../../status/encryption-status.ts';
import { failedAfterChange } from '../after-change.ts';
import type { Handlers } from '../operation.ts';

/** A member that is down must not use up the request's timeout. */
const MEMBER_TIMEOUT_MS = 2_000;

export const encryptionHandlers = {
  EncryptionStatus: async (_request, { client, timeoutMs }) => {
    const nodes = await client.admin.encryption('status', Math.min(timeoutMs, MEMBER_TIMEOUT_MS));
    return isFailure(nodes) ? nodes : { encryption: encryptionStatus(nodes) };
  },
  EncryptionReseal: async ({ discard_unarchived: discards, cancel }, { client, timeoutMs }) => {
    if (cancel) {
      if (discards)
        return failure('INVALID_ARGUMENT', phrase`Set cancel or {discard_unarchived}, not both.`);
      const nodes = await client.admin.encryption('cancel', Math.min(timeoutMs, MEMBER_TIMEOUT_MS));
      return isFailure(nodes) ? nodes : { encryption: encryptionStatus(nodes) };
    }
    // The members are asked up to three times, so each round gets at most a third of the timeout.
    // The rounds check the members' keys, optionally allow the removal of log entries that no
    // backup has, and start the reseal.
    const memberTimeoutMs = Math.min(timeoutMs / 3, MEMBER_TIMEOUT_MS);
    const before = await client.admin.encryption('check', memberTimeoutMs);
    if (isFailure(before)) return before;
    const mismatch = masterKeyMismatchWarning(before);
    if (mismatch !== undefined) {
      return conditionFailed(
        'master-key-mismatch',
        `${mismatch}. Restart them with the same key first.`,
      );
    }
    if (encryptionStatus(before).enabled !== true) {
      return conditionFailed(
        'not-configured',
        'no member that answers has an encryption key. Restart each with encryption.key_file, encryption.vault or encryption.kms first.',
      );
    }
    if (discards) {
      const discardResult = await client.admin.encryption('discard-unarchived', memberTimeoutMs);
      if (isFailure(discardResult)) return discardResult;
    }
    const nodes = await client.admin.encryption('reseal', memberTimeoutMs);
    if (!isFailure(nodes)) return { encryption: encryptionStatus(nodes) };
    return discards
      ? failedAfterChange('The members may now discard unarchived log', nodes)
      : nodes;
  },
} satisfies Partial<Handlers>;
