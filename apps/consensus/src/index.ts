/** The public exports of the consensus service, for the apps that embed it. */
export { ConsensusControl } from './consensus-control.ts';
export { observeConsensus } from './consensus-metrics.ts';
export { ConsensusModule } from './consensus.module.ts';
export { Consensus, sequencerConfig } from './consensus.ts';
export { serveConsensus } from './serve-consensus.ts';
