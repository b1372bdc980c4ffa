/**
 * Keeps a process without the cluster's master key out of an encrypted cluster.
 *
 * Invariant: a consensus with a new disk becomes a member only after it has unwrapped the data key that each
 * answering member shows in its `hello`. Until then it encrypts no file, and its storage fetches nothing.
 * So a refused start leaves no plain text, and nothing that needs the wrong key.
 * Directories that have taken part are not checked: members get a key, or change it, one at a time.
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

/** For `MemberHello`. */
export function dataKeyText(keyring: Keyring): string {
  return Buffer.from(encodeWrappedKey(keyring.current().wrapped)).toString('base64');
}

/** Throws `StartError` unless this process can read what each of `members` encrypts. */
export async function requireKeysOf(
  members: ReadonlyMap<NodeId, MemberHello>,
  { node, keyring }: Pick<NodeContext, 'node' | 'keyring'>,
): Promise<void> {
  for (const [member, { dataKey }] of members) {
    if (dataKey === undefined) continue;
    const key = decodeWrappedKey(Buffer.from(dataKey, 'base64'));
    const refusal = (cause: string): StartError =>
      new StartError(
        'KEY_UNAVAILABLE',
        `${node} cannot join: ${member} encrypts its data with the master key ${key.masterKey}, and ${cause}`,
        'Start it again with the key of the cluster: --encryption-key-file, encryption.vault or encryption.kms. It has stored no data.',
      );
    if (keyring === undefined) throw refusal('this process has no encryption key');
    if (!keyring.prefixes.some((prefix) => key.masterKey.startsWith(prefix))) {
      throw refusal(`this process has ${keyring.current().wrapped.masterKey}`);
    }
    // Why also this: two key services may each have a key of that name.
    await keyring.open(key).catch((error: unknown) => {
      throw error instanceof KeyUnavailableError ? refusal(error.message) : error;
    });
  }
}
