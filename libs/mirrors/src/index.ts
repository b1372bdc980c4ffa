/**
 * mirrors: a store that follows another one, as a standby or an edge. `readPage` is the source's side,
 * `Follower` the mirror's, and `roles.ts` switches between the two. See DESIGN.md.
 */
export { addActive, removeActive } from './active/admin.ts';
export { activeDocument } from './active/document.ts';
export { readActivePage } from './active/source.ts';
export { mirrorDocument } from './document.ts';
export { Follower } from './follower.ts';
export { knownPeer } from './known-peer.ts';
export { type MirrorLink, openLink, openPeer } from './link.ts';
export { Peer } from './peer.ts';
export {
  advance,
  demote,
  follow,
  generationOf,
  isIncomplete,
  mirrorState,
  promote,
} from './roles.ts';
export { heldCursor } from './source/hold.ts';
export { readPage } from './source/read-page.ts';
export { planForced, planSwitch } from './switch/plan.ts';
export { switchOver } from './switch/switch-over.ts';
export { differingSettings, type Setting } from './uncopied.ts';
