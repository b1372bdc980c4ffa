/**
 * Encryption at rest on the control plane. The request is part of a status request, and earlier
 * versions ignore it.
 */

/**
 * A reseal re-encrypts the stored data, and takes up to three requests. First, `check` returns the
 * status to a caller that may reseal. Then the optional `discard-unarchived` allows the removal of
 * log entries that no backup has (0.3.0 treats it as `status`). Finally, `reseal` starts the work,
 * and returns at once.
 */
export type EncryptionRequest = 'status' | 'check' | 'discard-unarchived' | 'reseal';

/** The encryption state of a consensus or storage process. */
export interface EncryptionState {
  /** Undefined if the process has no encryption key. */
  readonly masterKey: string | undefined;
  readonly dataKeyCreatedAt: number | undefined;
  /** Name prefixes of the master keys whose data the process can read. */
  readonly opens: readonly string[];
  /** Why the last check of the master key failed. */
  readonly keyError: string | undefined;
  readonly plaintextBytes: number;
  readonly bytesByMasterKey: Readonly<Record<string, number>>;
  /** Folders that were set aside, and may hold plain text. */
  readonly plainLeftovers: readonly string[];
  /**
   * Files with a cluster secret in the process's data directory. Only a consensus process reports
   * them, from 0.3.0 on.
   */
  readonly plainSecrets?: readonly string[];
  readonly isResealing: boolean;
  /** Why the last reseal failed. */
  readonly resealError: string | undefined;
}
