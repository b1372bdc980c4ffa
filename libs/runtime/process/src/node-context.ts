/**
 * The context that every service of a node receives from its composition root: its identity and the
 * interfaces that it depends on, such as disk, clock and bus. One object, so that a module's
 * factory takes one argument and nothing is looked up globally.
 */
import type { FrameSecret, Lanes, LeaseBoard, StorageLanes } from '@kvstore/contract';
import type { RotatingKeyring } from '@kvstore/encryption';
import type { Clock, Disk, NodeId, Random, Timers } from '@kvstore/std';
import type { DataDirectory } from './files/data-directory.ts';
import type { DirectoryCheck } from './files/directory-check.ts';
import type { DiskProbe } from './monitoring/disk-probe.ts';

export interface NodeContext {
  readonly cluster: string;
  readonly group: string;
  readonly node: NodeId;
  /** Grows with every start of this data directory. */
  readonly incarnation: number;
  /** This member has participated in the cluster before, so missing files count as damage. */
  readonly established: boolean;
  readonly directory: DataDirectory;
  readonly secret: FrameSecret;
  /** Replaces the MAC in frames that stay within this process. See `FrameIdentity`. */
  readonly localTag?: Uint8Array | undefined;
  /** The founding members of the group. Nodes that join later contact them to discover the cluster. */
  readonly nodes: readonly NodeId[];
  readonly lanes: Lanes;
  /**
   * True if this is a consensus service that is connected through NATS. Decides whether its error
   * messages mention nats-servers.
   */
  readonly hasNats?: boolean;
  /** Where a leader publishes its lease for gateways in this process. */
  readonly leaseBoard?: LeaseBoard;
  /**
   * The routes from consensus to the storage of this process, and to the other storages. Set if the
   * process has both a storage and a consensus.
   */
  readonly storageLanes?: StorageLanes;
  /** Returns the index of the entry that the storage of this process is slow to apply, if any. */
  readonly slowEntry?: () => number | undefined;
  /** Absent without encryption at rest. */
  readonly keyring?: RotatingKeyring | undefined;
  /** Rooted at the node's data directory. */
  readonly disk: Disk;
  /** The same directory as an absolute path, for libraries that open files themselves. */
  readonly dataPath: string;
  /** The most that the data directory may take: the option `disk_limit`. */
  readonly diskLimitBytes?: number | undefined;
  /** Periodically checks that the disk works. The probe starts when it is passed to `monitorDisk`. */
  readonly probe?: DiskProbe;
  /**
   * Detects files that were deleted or replaced while in use. A service adds the files that it
   * depends on.
   */
  readonly directoryCheck?: DirectoryCheck;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** Called when the disk failed or an invariant broke: the process must stop without acknowledging more. */
  readonly onFatal: (error: unknown) => void;
}
