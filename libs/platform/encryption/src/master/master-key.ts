/** A key that only wraps data keys: in a file, in Vault or in AWS KMS. */
import type { WrappedKey } from '../wrapped-key.ts';

export type Wrapping = Pick<WrappedKey, 'masterKey' | 'wrapped'>;

/** Both methods finish in bounded time, and reject with `KeyUnavailableError`. */
export interface MasterKey {
  /** The master key unwraps the data keys whose `masterKey` begins with this prefix. */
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
