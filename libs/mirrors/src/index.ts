/**
 * mirrors: a store that follows another one, as a standby or an edge. `readPage` is the source's side,
 * `Follower` the mirror's, and `roles.ts` switches between the two. See DESIGN.md.
 */
export { addActive, removeActive } from '../../features/src/regions/worker/active/admin.ts';
export { activeDocument } from '../../features/src/regions/worker/active/document.ts';
export { readActivePage } from '../../features/src/regions/worker/active/source.ts';
export { mirrorDocument } from '../../features/src/regions/worker/mirror/document.ts';
export { Follower } from '../../features/src/regions/worker/mirror/follower.ts';
export { knownPeer } from '../../features/src/regions/worker/mirror/known-peer.ts';
export { type MirrorLink, openLink, openPeer } from '../../features/src/regions/worker/mirror/link.ts';
export { Peer } from '../../features/src/regions/worker/mirror/peer.ts';
export {
  advance,
  demote,
  follow,
  generationOf,
  isIncomplete,
  mirrorState,
  promote,
} from '../../features/src/regions/worker/mirror/roles.ts';
export { heldCursor } from '../../features/src/regions/worker/source/hold.ts';
export { readPage } from '../../features/src/regions/worker/source/read-page.ts';
export { planForced, planSwitch } from '../../features/src/regions/worker/switch/plan.ts';
export { switchOver } from '../../features/src/regions/worker/switch/switch-over.ts';
export { differingSettings, type Setting } from '../../features/src/regions/worker/mirror/uncopied.ts';
