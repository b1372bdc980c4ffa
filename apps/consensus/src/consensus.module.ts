/** The consensus service and its control plane, as a Nest module. */
import { SenderRole } from '@kvstore/contract';
import { controlServiceOf, type ServiceModule } from '@kvstore/nest-kit';
import type { NodeContext, ServiceStart } from '@kvstore/process';
import { type DynamicModule, Module } from '@nestjs/common';
import { ConsensusControl } from './consensus-control.ts';
import { ConsensusController } from './consensus.controller.ts';
import { Consensus, sequencerConfig } from './consensus.ts';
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

  /**
   * For a member of a cluster. `serveConsensus` opens and starts the service, because the consensus
   * thread of a node shares that code and loads no Nest.
   */
  static forMember(control: ConsensusControl): DynamicModule {
    return {
      module: ConsensusModule,
      controllers: [ConsensusController],
      providers: [{ provide: ConsensusControl, useValue: control }],
    };
  }
}
