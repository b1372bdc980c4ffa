/**
 * The life cycle of the consensus of a standalone node. It is the only voter, so it has no name to
 * claim and no member to ask, unlike a member of a cluster (`member-consensus.ts`). The layout calls
 * the methods in the order in which they are declared.
 */
import { SenderRole } from '@kvstore/contract';
import { StartError } from '@kvstore/lifecycle';
import type { MetricRegistry } from '@kvstore/metrics';
import {
  monitorFrames,
  type NodeContext,
  OtherStoreAlarm,
  type ServiceStart,
} from '@kvstore/process';
import type { Sequencer } from '@kvstore/sequencer';
import { assert } from '@kvstore/std';
import type { Consensus } from './consensus.ts';

const ROLE = SenderRole.consensus;

export class SoleConsensus {
  readonly #start: ServiceStart;
  readonly #context: NodeContext;
  readonly #consensus: Consensus;

  constructor(start: ServiceStart, context: NodeContext, consensus: Consensus) {
    this.#start = start;
    this.#context = context;
    this.#consensus = consensus;
  }

  createSequencer(): Sequencer {
    return this.#consensus.createSequencer();
  }

  /** Throws `StartError` unless the log fits a storage that has applied up to `appliedIndex`. */
  async establish(appliedIndex: number): Promise<void> {
    const { base, last } = this.#sequencer.log.recovered;
    if (appliedIndex > last.index) {
      throw new StartError(
        'DATA_DIR_DAMAGED',
        `the log ends at entry ${last.index}, but storage has applied entry ${appliedIndex}: ` +
          'acknowledged entries are missing from the log',
        'Keep this data directory: it may be the last copy. Restore the log from a copy, or restore a backup into another data_dir.',
      );
    }
    const baseIndex = base?.position.index ?? 0;
    if (appliedIndex < baseIndex) {
      throw new StartError(
        'DATA_DIR_DAMAGED',
        `the log begins after entry ${baseIndex}, but storage has applied entry ${appliedIndex} only: ` +
          'earlier writes are missing from storage',
        'Keep this data directory: only it has the newest writes. Restore another data_dir from a copy or a backup.',
      );
    }
    // Record on disk that this node has begun to take part in Raft. On later starts, a missing log
    // then counts as damage.
    await this.#context.directory.markEstablished();
  }

  async start(): Promise<void> {
    const { clusterId } = this.#context.directory.identity;
    assert(
      clusterId !== undefined,
      'a standalone node must have founded its cluster before it starts',
    );
    await this.#sequencer.start(clusterId);
    this.#start.shutdown.add(ROLE, () => {
      this.#consensus.close();
      return this.#sequencer.stop();
    });
  }

  /** Registers the metrics, and monitors refused frames. The storage monitors the shared disk. */
  monitor(metrics: MetricRegistry): void {
    const { log, shutdown } = this.#start;
    const labels = { group: this.#context.group };
    this.#consensus.registerMetrics(metrics);
    monitorFrames({ codecs: [this.#sequencer.frames], metrics, part: ROLE, labels, log, shutdown });
    this.#consensus.otherStoreAlarm = OtherStoreAlarm.forRegistry(metrics, log);
  }

  get #sequencer(): Sequencer {
    const { sequencer } = this.#consensus;
    assert(sequencer !== undefined, 'the sequencer must be created first');
    return sequencer;
  }
}
