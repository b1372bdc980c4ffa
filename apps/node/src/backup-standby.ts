/**
 * Checks the backup destinations from a node that is not running the backup service, but stands by
 * to take it over. So a problem such as a missing mount is noticed before the takeover. There are
 * up to two destinations: the primary one ("first"), and one for a copy ("second").
 */
import type { DestinationProbe, ExpectedDestinations } from '@kvstore/backup/standby-check';
import type { ClusterClient } from '@kvstore/cluster-client';
import { hasEncryption } from '@kvstore/config';
import type { DestinationTrouble } from '@kvstore/contract';
import type { NodeContext, ServiceStart } from '@kvstore/process';
import { lacksDescriptors } from '@kvstore/std';

export interface BackupStandbyOptions {
  readonly start: Pick<ServiceStart, 'config'>;
  readonly context: Pick<NodeContext, 'node' | 'clock' | 'timers'>;
  readonly client: ClusterClient;
  readonly onResult: (result: DestinationTrouble | 'none') => void;
}

interface Probes {
  /**
   * Reads from the cluster what the destinations are expected to contain. The result's `inUse` is
   * the primary destination of the running backup service. Resolves to undefined if the cluster
   * does not respond.
   */
  readonly readExpectation: () => Promise<ExpectedDestinations | undefined>;
  /** Checks the primary destination. */
  readonly primary: DestinationProbe;
  /** Checks the second destination, which holds a copy of the backups. */
  readonly copy: DestinationProbe;
}

const CHECK_INTERVAL_MS = 15_000;
const CHECK_TIMEOUT_MS = 20_000;
/**
 * How often a check includes a test write. Unless `checkIfDue` forces them, writes are rare,
 * because a versioned bucket would keep every one.
 */
const WRITE_INTERVAL_MS = 300_000;
const STATUS_TIMEOUT_MS = 2_000;

export class BackupStandby {
  readonly #options: BackupStandbyOptions;
  #probes: Probes | undefined;
  /** When the next check is due, on the monotonic clock. Infinite while a check runs. */
  #nextCheckAtMs = -Infinity;
  #nextTestWriteAtMs = -Infinity;

  constructor(options: BackupStandbyOptions) {
    this.#options = options;
  }

  /**
   * `forcesTestWrite` is set when a node has reported trouble with its destination. Problems go to
   * `onResult`; the promise rejects only on a bug.
   */
  async checkIfDue(forcesTestWrite: boolean): Promise<void> {
    const {
      context: { clock },
      onResult,
    } = this.#options;
    if (clock.monotonicMs() < this.#nextCheckAtMs) return;
    this.#nextCheckAtMs = Infinity;
    this.#probes ??= await this.#openProbes().catch((error: unknown) => {
      // Loading their code takes file descriptors. The next check tries again.
      if (!lacksDescriptors(String(error))) throw error;
      return undefined;
    });
    const expectation = await this.#probes?.readExpectation();
    if (this.#probes && expectation) {
      const { primary, copy } = this.#probes;
      const includesWrite = forcesTestWrite || clock.monotonicMs() >= this.#nextTestWriteAtMs;
      // Without `inUse`, the probe may have no record of its destination. Such a probe only lists
      // the files, and writes nothing, so the test write stays due.
      if (includesWrite && expectation.inUse)
        this.#nextTestWriteAtMs = clock.monotonicMs() + WRITE_INTERVAL_MS;
      const trouble =
        (await this.#reportIfLate('first', primary.check(expectation, includesWrite))) ??
        (await this.#reportIfLate('second', copy.check(expectation, includesWrite)));
      onResult(trouble ?? 'none');
    }
    this.#nextCheckAtMs = clock.monotonicMs() + CHECK_INTERVAL_MS;
  }

  async close(): Promise<void> {
    await this.#probes?.primary.close();
    await this.#probes?.copy.close();
  }

  /** Returns undefined if the id of the cluster is not known yet. */
  async #openProbes(): Promise<Probes | undefined> {
    const {
      start: { config },
      context,
      client,
    } = this.#options;
    const own = (await client.admin.status(STATUS_TIMEOUT_MS)).find(
      ({ node }) => node === context.node,
    );
    const clusterId = own?.consensus?.clusterId;
    if (clusterId === undefined) return undefined;
    const checks = await import('@kvstore/backup/standby-check');
    const options = { config, client, clusterId, isEncrypted: hasEncryption(config) };
    return {
      readExpectation: () => checks.readExpectedDestinations(options),
      primary: new checks.DestinationProbe('first', options),
      copy: new checks.DestinationProbe('copy', options),
    };
  }

  /** Reports trouble if `check` takes longer than `CHECK_TIMEOUT_MS`, but still waits for its result. */
  #reportIfLate<Result>(which: 'first' | 'second', check: Promise<Result>): Promise<Result> {
    const { context, onResult } = this.#options;
    const timer = context.timers.after(CHECK_TIMEOUT_MS, () =>
      onResult({
        code: 'TARGET_UNREACHABLE',
        message: `the ${which} backup destination has not answered for more than ${CHECK_TIMEOUT_MS / 1_000} s`,
        remedy: 'Check its disk or server, and the network.',
        blocksBackups: which === 'first',
      }),
    );
    return check.finally(() => timer.cancel());
  }
}
