/**
 * A master key is used only to wrap (encrypt) and unwrap data keys. The master key is kept in a
 * file, in Vault or in AWS KMS.
 */
import type { WrappedKey } from '../wrapped-key.ts';

export type Wrapping = Pick<WrappedKey, 'masterKey' | 'wrapped'>;

/** Both methods finish in bounded time, and reject with `KeyUnavailableError`. */
export interface MasterKey {
  /**
   * Each wrapped data key records the name of its master key in `masterKey`. This master key
   * handles the names that begin with this prefix, such as `kms:`.
   */
  readonly prefix: string;
  /** How often to check that the key still works. */
  readonly checkMs: number;
  /**
   * Encrypts a data key. The result's `masterKey` name can differ between calls, because for Vault
   * it includes the key's version.
   */
  wrap(secret: Uint8Array): Promise<Wrapping>;
  unwrap(key: Wrapping): Promise<Uint8Array>;
}
