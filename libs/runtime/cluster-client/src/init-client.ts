/**
 * The gateway's part of `kvstore init`: it repeatedly tells the initial members that they may found
 * (bootstrap) the cluster, until one has done so. Each member checks for itself that all known
 * nodes are empty.
 */
import { type ConsensusStatus, failure, type Failure, type StatusRequest } from '@kvstore/contract';
import type { Clock, NodeId, Timers } from '@kvstore/std';
import type { InitResult } from './kv-cluster.ts';

export interface InitClientOptions {
  /** Identifies this run of the gateway process. */
  readonly process: string;
  /** Resolves with undefined if the consensus service of that node does not answer in time. */
  readonly requestStatus: (
    node: NodeId,
    request: StatusRequest,
    timeoutMs: number,
  ) => Promise<ConsensusStatus | undefined>;
  readonly clock: Clock;
  readonly timers: Timers;
}

const REPLY_TIMEOUT_MS = 500;
const PAUSE_MS = 100;
/**
 * How long one call of `run` keeps asking. After that time, the caller learns which nodes are
 * missing, and retries.
 */
const ATTEMPT_MS_MAX = 3_000;
const RETRY_AFTER_MS = 500;

export class InitClient {
  readonly #options: InitClientOptions;
  /**
   * The number of successful calls of `run`. It is part of the request id, so a retry after a
   * failed call sends the same id. This matters if the nodes create the cluster just after a call
   * has timed out: the retry then sees its own id in `foundedBy`, and still reports `founded:
   * true`.
   */
  #successCount = 0;

  constructor(options: InitClientOptions) {
    this.#options = options;
  }

  async run(nodes: readonly NodeId[], timeoutMs: number): Promise<InitResult> {
    const { requestStatus, clock, timers } = this.#options;
    // Give up early enough that one more pause and round of requests still end within `timeoutMs`.
    const giveUpAtMs =
      clock.monotonicMs() + Math.min(timeoutMs - 2 * REPLY_TIMEOUT_MS, ATTEMPT_MS_MAX);
    const id = `${this.#options.process}/${this.#successCount}`;
    for (;;) {
      const answers = await Promise.all(
        nodes.map((node) => requestStatus(node, { init: id }, REPLY_TIMEOUT_MS)),
      );
      if (answers.some(knowsCluster)) {
        this.#successCount++;
        return { kind: 'initialized', founded: answers.some((each) => each?.foundedBy === id) };
      }
      if (clock.monotonicMs() >= giveUpAtMs) {
        const silent = nodes.filter((_, i) => answers[i] === undefined);
        const reportedMissing = answers.flatMap((answer) => answer?.founding?.missing ?? []);
        return notReady([...new Set([...silent, ...reportedMissing])]);
      }
      await new Promise<void>((resolve) => timers.after(PAUSE_MS, resolve));
    }
  }
}

/** Whether the answering node belongs to a cluster, or knows a node that does (`clusterAt`). */
function knowsCluster(answer: ConsensusStatus | undefined): boolean {
  return answer?.clusterId !== undefined || answer?.founding?.clusterAt !== undefined;
}

function notReady(missing: readonly string[]): Failure {
  const detail =
    missing.length === 0
      ? 'The nodes are still starting, and may yet found the store. Try again.'
      : `No store is founded while ${missing.toSorted().join(', ')} may have the data of an existing store. Start every node, and try again.`;
  return failure('UNAVAILABLE', detail, { retryAfterMs: RETRY_AFTER_MS });
}
