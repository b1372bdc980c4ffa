/** The public exports of the consensus service, for the apps that embed it. */
export type { ConsensusControl } from './consensus-control.ts';
export { ConsensusModule } from './consensus.module.ts';
export { serveConsensus } from './serve-consensus.ts';
export { SoleConsensus } from './sole-consensus.ts';
