/** The options of `kvstore recover`. */
import type { Keyring } from '@kvstore/encryption';

export interface RecoverOptions {
  /** Absolute. */
  readonly dataDir: string;
  /** The folder of the node, if there are several. */
  readonly from: string | undefined;
  readonly withoutLog: boolean;
  /** The store went on after this data was copied, which the data cannot show. */
  readonly isOlderCopy: boolean;
  /** The new data directory is that of a member of a cluster, not of one node alone. */
  readonly isMember: boolean;
  /** The command runs in a container of docker-compose.yml. */
  readonly isInCompose?: boolean;
  /** Opens encrypted data. With it, the new data is encrypted. */
  readonly keyring?: Keyring | undefined;
  /** Without it, nothing is changed. */
  readonly isConfirmed: boolean;
}
