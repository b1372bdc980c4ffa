/**
 * The control-plane messages about encryption at rest. An `EncryptionRequest` travels as part of a
 * status request.
 */

/**
 * `status` only asks for the `EncryptionState`. The others are the steps of a reseal, which
 * re-encrypts the stored data:
 *
 *   1. `check` is like `status`, but needs the permission to reseal.
 *   2. `discard-unarchived` is optional, and allows the removal of log entries that no backup has.
 *   3. `reseal` starts the work, and returns at once.
 *   4. `cancel` ends the work of the storages.
 */
export type EncryptionRequest = 'status' | 'check' | 'discard-unarchived' | 'reseal' | 'cancel';

/** The encryption state of a consensus or storage process. */
export interface EncryptionState {
  /** The name of the master key. Undefined if the process has no encryption key. */
  readonly masterKey: string | undefined;
  readonly dataKeyCreatedAt: number | undefined;
  /** The master keys whose data the process can decrypt, each given as a prefix of the key's name. */
  readonly opens: readonly string[];
  /** Why the last check of the master key failed. */
  readonly keyError: string | undefined;
  readonly plaintextBytes: number;
  readonly bytesByMasterKey: Readonly<Record<string, number>>;
  /**
   * Folders of old data that were moved aside, as by a recovery. They may hold plain text, and a
   * reseal leaves them alone.
   */
  readonly plainLeftovers: readonly string[];
  /**
   * Files with a cluster secret in the process's data directory. Only a consensus process reports
   * them.
   */
  readonly plainSecrets?: readonly string[];
  readonly isResealing: boolean;
  /** Why the last reseal failed. */
  readonly resealError: string | undefined;
}
