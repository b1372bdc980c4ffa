/**
 * Finds out whether this region can commit writes. Reads do not show that: they go on when the disk
 * is full, or the data directory is gone. The probe sends a write that changes nothing through the
 * log, and then reads the status of the members.
 *
 * Invariant: a region that is only busy has no problem. Any outcome of the write proves a commit,
 * also a rejection. A write that is late or shed counts only if no other entry is applied either.
 */
import type { KvAdmin, KvCluster, NodeStatus } from '@kvstore/cluster-client';
import { type Failure, isDirectoryFault, isFailure, SpaceLevel } from '@kvstore/contract';
import { LEVEL_FLOOR, type WriteRequest } from '@kvstore/state-machine';
import { lacksDescriptors } from '@kvstore/std';
import { FAILOVER_KIND } from '../../apply/local-kinds.ts';

type Client = Pick<KvCluster, 'write'> & { readonly admin: Pick<KvAdmin, 'status'> };

/** Deletes a definition that never exists. This takes no revision, and no quota applies to it. */
const TEST_WRITE: WriteRequest = {
  kind: 'change-definition',
  namespace: 'default',
  principal: 'failover',
  idempotencyKey: undefined,
  id: { kind: FAILOVER_KIND, namespace: '', name: 'probe' },
  ifVersion: undefined,
  change: { kind: 'delete' },
  level: LEVEL_FLOOR,
};

export class WriteProbe {
  /** Why the region cannot write, as of the last `run`. */
  problem: string | undefined;
  readonly #client: Client;
  readonly #timeoutMs: number;
  #appliedIndex = 0;

  constructor(client: Client, timeoutMs: number) {
    this.#client = client;
    this.#timeoutMs = timeoutMs;
  }

  /** Calls must not overlap. */
  async run(): Promise<void> {
    const written = await this.#client.write(TEST_WRITE, this.#timeoutMs);
    const status = await this.#client.admin.status(this.#timeoutMs);
    const nodes = isFailure(status) ? [] : status;
    const appliedIndex = Math.max(0, ...nodes.map(({ storage }) => storage?.appliedIndex ?? 0));
    const hasAdvanced = appliedIndex > this.#appliedIndex;
    if (appliedIndex > 0) this.#appliedIndex = appliedIndex;
    this.problem =
      leaderProblem(nodes) ?? (isFailure(written) ? problemOf(written, hasAdvanced) : undefined);
  }
}

/**
 * The test write is small, and a store that refuses the writes of clients may admit it. A leader
 * with such a fault hands over if it can, so a lasting one concerns the whole region.
 */
function leaderProblem(nodes: readonly NodeStatus[]): string | undefined {
  const leader = nodes.find(({ consensus }) => consensus?.role === 'leader')?.consensus;
  if (isDirectoryFault(leader?.diskFault)) return 'the leader has lost its data directory';
  if (lacksDescriptors(leader?.spaceError)) return 'the leader has run out of file descriptors';
  const { admission = SpaceLevel.ample } = leader?.space ?? {};
  const isFull = admission >= SpaceLevel.low || leader?.spaceError !== undefined;
  return isFull ? 'the disk of the leader is full' : undefined;
}

function problemOf({ code, detail }: Failure, hasAdvanced: boolean): string | undefined {
  if (code === 'UNAVAILABLE') return detail;
  return hasAdvanced ? undefined : `the log does not advance (${code})`;
}
