/** The consensus service and its control plane, as a Nest module. */
import { SenderRole } from '@kvstore/contract';
import { controlServiceOf, type ServiceModule } from '@kvstore/nest-kit';
import type { NodeContext, ServiceStart } from '@kvstore/process';
import { Module } from '@nestjs/common';
import { ConsensusControl } from './consensus-control.ts';
import { ConsensusController } from './consensus.controller.ts';
import { Consensus, sequencerConfig } from './consensus.ts';
import { type ConsensusOptions, MemberConsensus } from './member-consensus.ts';
import { SoleConsensus } from './sole-consensus.ts';

@Module({})
export class ConsensusModule {
  /** For a standalone node. The layout starts the service through `SoleConsensus`. */
  static forSoleVoter(start: ServiceStart, context: NodeContext): ServiceModule {
    const { config, memory, log } = start;
    return {
      module: ConsensusModule,
      services: { [SenderRole.consensus]: controlServiceOf(context, SenderRole.consensus) },
      controllers: [ConsensusController],
      providers: [
        {
          provide: ConsensusControl,
          async useFactory() {
            const consensus = await Consensus.open(context, sequencerConfig(config, memory), log);
            return new ConsensusControl(consensus, context);
          },
        },
        {
          provide: SoleConsensus,
          inject: [ConsensusControl],
          useFactory: ({ consensus }: ConsensusControl) =>
            new SoleConsensus(start, context, consensus),
        },
      ],
    };
  }

  /** For a consensus process. The layout starts the service through `MemberConsensus`. */
  static async forMember(start: ServiceStart, options: ConsensusOptions): Promise<ServiceModule> {
    const member = await MemberConsensus.open(start, options);
    return {
      module: ConsensusModule,
      services: member.services,
      controllers: [ConsensusController],
      providers: [
        { provide: MemberConsensus, useValue: member },
        { provide: ConsensusControl, useValue: member.control },
      ],
    };
  }
}
