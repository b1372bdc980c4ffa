/**
 * Keeps a process without the cluster's master key out of an encrypted cluster.
 *
 * Each member reports its data key, wrapped by its master key, in its reply to `hello`, the request
 * with which a starting node contacts the members.
 *
 * Invariant: a consensus service with a new disk joins only after it has unwrapped every reported
 * key. Until then it encrypts no file, and its storage fetches nothing. So a refused node is left
 * with no plain text, and with no file encrypted under the wrong key.
 *
 * Existing members are not checked, because turning encryption on, or changing the key, is done one
 * member at a time. The members' keys differ in the meantime.
 */
import type { MemberHello } from '@kvstore/contract';
import {
  decodeWrappedKey,
  encodeWrappedKey,
  type Keyring,
  KeyUnavailableError,
} from '@kvstore/encryption';
import { StartError } from '@kvstore/lifecycle';
import type { NodeId } from '@kvstore/std';
import type { NodeContext } from '../node-context.ts';

interface JoinAttempt {
  /** The node that wants to join. */
  readonly node: string;
  /** The existing member that encrypts with the master key named `masterKey`. */
  readonly member: string;
  readonly masterKey: string;
}

/** Encodes the current wrapped data key for `MemberHello`. */
export function dataKeyText(keyring: Keyring): string {
  return Buffer.from(encodeWrappedKey(keyring.current().wrapped)).toString('base64');
}

/** Throws `StartError` unless this process can read what each of `members` encrypts. */
export async function requireMemberKeys(
  members: ReadonlyMap<NodeId, MemberHello>,
  { node, keyring }: Pick<NodeContext, 'node' | 'keyring'>,
): Promise<void> {
  for (const [member, { dataKey }] of members) {
    if (dataKey === undefined) continue;
    const key = decodeWrappedKey(Buffer.from(dataKey, 'base64'));
    const attempt = { node, member, masterKey: key.masterKey };
    requireMasterKey(keyring, attempt);
    // Also unwrap the key, because two key services may each have a different key with the same
    // name.
    await keyring?.open(key).catch((error: unknown) => {
      throw error instanceof KeyUnavailableError ? refusal(attempt, error.message) : error;
    });
  }
}

/**
 * Throws `StartError` unless `keyring` is configured for the master key named `masterKey`, which
 * means that the name begins with one of `keyring.masterKeyPrefixes`. Unwraps nothing.
 */
export function requireMasterKey(keyring: NodeContext['keyring'], attempt: JoinAttempt): void {
  if (keyring === undefined) throw refusal(attempt, 'this process has no encryption key');
  if (keyring.masterKeyPrefixes.some((prefix) => attempt.masterKey.startsWith(prefix))) return;
  throw refusal(attempt, `this process has ${keyring.current().wrapped.masterKey}`);
}

function refusal({ node, member, masterKey }: JoinAttempt, cause: string): StartError {
  return new StartError(
    'KEY_UNAVAILABLE',
    `${node} cannot join: ${member} encrypts its data with the master key ${masterKey}, and ${cause}`,
    "Restart the node with the cluster's key: --encryption-key-file, encryption.vault or encryption.kms. It has stored no data.",
  );
}
