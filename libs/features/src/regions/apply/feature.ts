/**
 * Plugs the two kinds of replication between regions into the state machine:
 *   - `mirror`: one store copies another. The store's role, such as primary or standby, decides
 *     which commands it accepts.
 *   - `active` (active-active): two regions both write to a namespace, and exchange their writes.
 */
import {
  type ApplyFeature,
  opaqueKind,
  ownAttribution,
  writeMirrorState,
} from '@kvstore/state-machine';
import { applyActiveAction } from './active/active-active.ts';
import { runActiveQuery } from './active/active-query.ts';
import { ActiveTable, PAIRS_PER_WRITE } from './active/active-table.ts';
import { refusedAsActive } from './active/refusals.ts';
import { FAILOVER_KIND, REGION_PEER } from './local-kinds.ts';
import { applyMirrorStep, continueBacklog } from './mirror/mirror-apply.ts';
import { applyMirrorControl, changeRole } from './mirror/mirror-control.ts';
import { MirrorTable } from './mirror/mirror-table.ts';
import { refusedByRole } from './mirror/read-only.ts';

export const regions: ApplyFeature = {
  // `isCopied: false` keeps these definitions local to one region: a standby does not copy them.
  definitionKinds: [
    opaqueKind(REGION_PEER, { isCopied: false }),
    opaqueKind(FAILOVER_KIND, { isCopied: false }),
  ],
  open(keyspace, store, state) {
    const mirror = new MirrorTable(store, state);
    const active = new ActiveTable(store, state, mirror);
    const { access, uploads, work } = keyspace;
    // The backlog is the unapplied part of an earlier mirror command that exceeded its work limit.
    // If there is a backlog, this function applies more of it and defers the new command. Otherwise
    // it returns undefined, and the new command runs.
    const deferIfBacklog = () => (continueBacklog(keyspace) ? work.defer() : undefined);
    return {
      tables: [mirror, active],
      commands: {
        'mirror-apply': (command) => deferIfBacklog() ?? applyMirrorStep(keyspace, command),
        'mirror-control': (command) => deferIfBacklog() ?? applyMirrorControl(keyspace, command),
        'active-active': (command) =>
          keyspace.attributor.as(ownAttribution('replication'), () =>
            applyActiveAction(keyspace, command),
          ),
      },
      queries: {
        // The result is the revision of the access rules, followed by the mirror's state.
        mirror: (_query, { writer }) => writeMirrorState(writer.u64(access.revision), mirror.state),
        active: (query, { slice, writer }) =>
          runActiveQuery({ store, state, uploads, active }, query, slice, writer),
      },
      beginEntry(hasCommands) {
        // An entry without commands spends its remaining work budget on the backlog.
        if (!hasCommands && !work.mustDeferFurtherWork) continueBacklog(keyspace);
      },
      endEntry: (hasCommands) => active.endEntry(hasCommands),
      hasWork: () => active.hasWork || mirror.hasBacklog,
      refuseCommand: (command) =>
        refusedByRole(keyspace, mirror.state, command) ??
        refusedAsActive(keyspace, active, command),
      isStandby: () => mirror.state.role === 'standby',
      // For work estimates: the extra key-value pairs that a write stores in an active-active
      // namespace.
      pairsPerWrite: (namespace) => (active.isRunning(namespace) ? PAIRS_PER_WRITE : undefined),
      keyWritten: (namespace, key) => active.recordLocalWrite(namespace, key),
      // Called when a restore or recovery has replaced the store's keys. In all three cases,
      // active-active replication must stop. In the first two, a new lineage tells mirrors that
      // their copy is of another history.
      startedOver(cause) {
        switch (cause) {
          case 'restore':
            // This restore is a command in a log entry. So `active.endEntry` runs afterwards, sees
            // the new lineage, and stops the replication.
            mirror.startNewLineage();
            break;
          case 'recovery':
            mirror.startNewLineage();
            active.stopAll();
            break;
          case 'restore-from-files': {
            // The store becomes a primary. A store whose role has never changed is one already.
            const hasChangedRole = mirror.state.turn > 0;
            if (hasChangedRole) changeRole(keyspace, { role: 'primary' });
            active.stopAll();
            break;
          }
        }
      },
    };
  },
};
