/** One incarnation of a storage: the real replica over the real engine on simulated files. */
import { clusterTagOf, ControlOperation, type Lanes, SenderRole } from '@kvstore/contract';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { lsmConfig, LsmStore } from '@kvstore/lsm';
import { Replica } from '@kvstore/replica';
import { KEY_RULES } from '@kvstore/state-machine';
import type { NodeId } from '@kvstore/std';
import { answerControl } from '@kvstore/testing';
import { CLUSTER_ID, IDENTITY, labelOf } from './identity.ts';
import type { SimProcess } from './sim-process.ts';
import type { SimStorageFiles } from './sim-storage-files.ts';

/** Levels of many segments, so that the versions of a key span several segments. */
const DEEP = { levelZeroSegments: 2, levelSizeMultiplier: 2, segmentBytes: 1024 } as const;

export interface StorageOptions {
  readonly process: SimProcess;
  readonly node: NodeId;
  readonly nodes: readonly NodeId[];
  readonly lanes: Lanes;
  readonly files: SimStorageFiles;
  readonly memtableBytes: number;
  readonly numMemtables: number;
  /** Whether the storage spreads its few segments over several levels. */
  readonly isDeep: boolean;
  /** The pause between two comparisons with the other storages. */
  readonly comparisonRestMs: number;
  readonly onDiffering: () => void;
  /** Called when an entry has been applied, with the engine between two entries. */
  readonly onApplied: (store: LsmStore) => void;
  /**
   * Called after an attempt to install a snapshot. The store then holds either the snapshot or its
   * earlier durable state.
   */
  readonly onReplaced: (store: LsmStore, installed: boolean) => void;
  readonly onFatal: (error: unknown) => void;
}

export interface StorageProcess {
  readonly replica: Replica;
  readonly store: LsmStore;
}

export async function startStorage(options: StorageOptions): Promise<StorageProcess> {
  const { process, node, nodes, lanes, files, onApplied, onFatal } = options;
  const store = await LsmStore.open({
    files: files.mount(process),
    setsAside: false,
    keys: KEY_RULES,
    onFatal,
    timers: process.timers,
    label: labelOf(node),
    config: lsmConfig({
      memtableBytes: options.memtableBytes,
      numMemtables: options.numMemtables,
      blockBytes: 1024,
      memtableAgeMs: 2000,
      segmentBytes: options.memtableBytes,
      valueThreshold: 32,
      valueFileBytes: options.memtableBytes,
      ...(options.isDeep && DEEP),
    }),
  });
  const endEntry = store.endEntry.bind(store);
  store.endEntry = (position, logBytes) => {
    endEntry(position, logBytes);
    onApplied(store);
  };
  const receive = store.receive.bind(store);
  store.receive = async (manifest) => {
    const received = await receive(manifest);
    const install = received.install.bind(received);
    received.install = async () => {
      let installed = false;
      try {
        await install();
        installed = true;
      } finally {
        if (process.isAlive) options.onReplaced(store, installed);
      }
    };
    return received;
  };
  const replica = new Replica({
    features: APPLY_FEATURES,
    ...IDENTITY,
    node,
    lanes,
    store,
    onFatal,
    incarnation: process.incarnation,
    clusterTag: clusterTagOf(CLUSTER_ID),
    consensusNodes: [node, ...nodes.filter((other) => other !== node)],
    clock: process.clock,
    timers: process.timers,
    comparisonRestMs: options.comparisonRestMs,
    onNotice: (notice) => {
      if (notice.kind === 'differing') options.onDiffering();
      // A fence is a bug, because nothing here damages what storages keep, and they all apply one
      // log.
      if (notice.kind === 'fenced') onFatal(new Error(notice.reason));
    },
  });
  const sender = { role: SenderRole.storage, name: node, incarnation: process.incarnation };
  answerControl(lanes.control, { ...IDENTITY, sender }, ControlOperation.status, () =>
    replica.statusWithSessions(),
  );
  replica.start();
  return { replica, store };
}
