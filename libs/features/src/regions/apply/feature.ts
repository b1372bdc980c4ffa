/** Regions in the state machine: the role of the store, and its active-active namespaces. */
import {
  ActiveTable,
  type ApplyFeature,
  become,
  MirrorTable,
  opaqueKind,
  refusedAsActive,
  refusedByRole,
  runActiveQuery,
  writeMirrorState,
} from '@kvstore/state-machine';

export const regions: ApplyFeature = {
  definitionKinds: [
    opaqueKind('region-peer', { isCopied: false }),
    opaqueKind('region-failover', { isCopied: false }),
  ],
  open(keyspace, store, state) {
    const mirror = new MirrorTable(store, state);
    const active = new ActiveTable(store, state, mirror);
    const { access, uploads } = keyspace;
    return {
      tables: [mirror, active],
      queries: {
        mirror: (_query, { writer }) => writeMirrorState(writer.u64(access.revision), mirror.state),
        active: (query, { slice, writer }) =>
          runActiveQuery({ store, state, uploads, active }, query, slice, writer),
      },
      endEntry: (hasCommands) => active.endEntry(hasCommands),
      hasWork: () => active.hasWork,
      refuseCommand: (command) =>
        refusedByRole(keyspace, mirror.state, command) ??
        refusedAsActive(keyspace, active, command),
      keyWritten: (namespace, key) => active.written(namespace, key),
      startedOver(cause) {
        if (cause !== 'restore-from-files') mirror.startsOver();
        else if (mirror.state.turn > 0) become(keyspace, { role: 'primary' });
        // A restore is a command, so `endEntry` follows and notices the new lineage.
        if (cause !== 'restore') active.stopAll();
      },
    };
  },
};
