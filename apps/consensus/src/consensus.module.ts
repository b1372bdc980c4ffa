/** The control plane of a consensus service, as a Nest module. */
import { type DynamicModule, Module } from '@nestjs/common';
import { ConsensusControl } from './consensus-control.ts';
import { ConsensusController } from './consensus.controller.ts';

@Module({})
export class ConsensusModule {
  static register(open: () => ConsensusControl | Promise<ConsensusControl>): DynamicModule {
    return {
      module: ConsensusModule,
      controllers: [ConsensusController],
      providers: [{ provide: ConsensusControl, useFactory: open }],
    };
  }
}
