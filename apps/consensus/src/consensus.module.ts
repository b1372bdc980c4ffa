/**
 * The consensus service of a node: the sequencer of group g0 with its log on disk, and its control
 * plane. The module opens the files and connects the parts.
 */
import { type DynamicModule, Module } from '@nestjs/common';
import type { Config } from '@kvstore/config';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { Self } from '@kvstore/nest-kit';
import { dataKeyText, type MemoryBudget, type NodeContext } from '@kvstore/process';
import type { SequencerConfig } from '@kvstore/sequencer';
import { Consensus } from './consensus.ts';
import { ConsensusController } from './consensus.controller.ts';
import { CONSENSUS, CONSENSUS_SELF } from './consensus-tokens.ts';

/** The settings of the sequencer that depend on the configuration and the available memory. */
export function sequencerConfig(
  config: Config,
  { proposalBytes }: MemoryBudget,
): Partial<SequencerConfig> {
  return {
    queueBytesMax: proposalBytes,
    uncommittedBytesMax: proposalBytes,
    logReserveBytes: config.logReserve,
    logLagBytesMax: config.logLagLimit,
    logBytesMax: config.logLimit,
  };
}

@Module({})
export class ConsensusModule {
  /** `link`: where this process listens for direct links, for the others. */
  static register(
    context: NodeContext,
    config: Partial<SequencerConfig>,
    log: KvLogger,
    link?: string,
  ): DynamicModule {
    return {
      module: ConsensusModule,
      controllers: [ConsensusController],
      providers: [
        { provide: CONSENSUS, useFactory: () => Consensus.open(context, config, log) },
        {
          provide: CONSENSUS_SELF,
          inject: [CONSENSUS],
          useFactory: (consensus: Consensus) => selfOf(context, consensus, link),
        },
      ],
      exports: [CONSENSUS, CONSENSUS_SELF],
    };
  }
}

function selfOf(
  { node, directory, keyring }: NodeContext,
  consensus: Consensus,
  link: string | undefined,
): Self {
  return new Self('consensus', node, () => {
    const { disk, clusterId, founders } = directory.identity;
    const { disks = [], removed = [] } = consensus.sequencer?.committedConfiguration ?? {};
    const admitted = Object.fromEntries(disks.map((each) => [each.node, each.disk]));
    const { term } = consensus.status();
    const start = consensus.stores.starts.own;
    return {
      ...{ disk, clusterId, founders, admitted, removed, term, start },
      ...(link !== undefined && { link }),
      ...(clusterId === undefined && consensus.isAskingMembers && { isStarting: true }),
      ...(keyring !== undefined && { dataKey: dataKeyText(keyring) }),
    };
  });
}
