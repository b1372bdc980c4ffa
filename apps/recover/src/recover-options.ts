/** The options of `kvstore recover`. */
import type { Keyring } from '@kvstore/encryption';

export interface RecoverOptions {
  /** An absolute path. */
  readonly dataDir: string;
  /** The folder of the node to recover from. Needed if the data directory holds several nodes. */
  readonly from: string | undefined;
  /** Whether to ignore the Raft log, as when it is damaged, and keep only the data of the storage. */
  readonly withoutLog: boolean;
  /**
   * Set by the user if the data is a copy, and the original store may have accepted writes after
   * the copy was made.
   */
  readonly isOlderCopy: boolean;
  /** Whether to lay out the new data directory for a cluster member instead of a standalone node. */
  readonly isMember: boolean;
  /** The command runs in a container of docker-compose.yml. */
  readonly isInCompose?: boolean;
  /** Opens encrypted data. If set, the new data is encrypted. */
  readonly keyring?: Keyring | undefined;
  /** If false, the run is a preview and changes nothing. */
  readonly isConfirmed: boolean;
}
