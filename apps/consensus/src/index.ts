/** The public exports of the consensus service, for the apps that embed it. */
export { ConsensusModule } from './consensus.module.ts';
export { MemberConsensus } from './member-consensus.ts';
export { SoleConsensus } from './sole-consensus.ts';
