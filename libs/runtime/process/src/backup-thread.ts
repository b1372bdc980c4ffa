/**
 * Runs the backup service in a thread of a process that serves requests. The thread loads the
 * backup program, so a process without backups loads none of it.
 *
 * Why a thread: backups and restores pass all data through large buffers, which on the serving
 * thread would cause a full GC several times a second.
 *
 * The service starts in two steps. It opens its destination at once (`untilOpened`), and starts
 * working only after `begin`.
 */
import { join } from 'node:path';
import { openPort, type PortEnd, PortServer } from '@kvstore/bus';
import type { Bus, DestinationTrouble, FrameSecret } from '@kvstore/contract';
import type { MetricFamily } from '@kvstore/metrics';
import type { NodeId } from '@kvstore/std';
import type { NodeContext } from './node-context.ts';
import type { ServiceStart } from './run-service.ts';
import { ServiceThread, type ThreadData } from './service-thread.ts';

/** Where the backup service keeps its state, below the folder of a node. */
export const BACKUP_STATE_FOLDER = 'backup';

export interface BackupThreadData extends ThreadData {
  readonly ports: Readonly<Record<'data' | 'control' | 'outside', PortEnd>>;
  readonly secret: FrameSecret;
  /** Replaces the MAC in frames that stay within this process. See `FrameIdentity`. */
  readonly localTag?: Uint8Array | undefined;
  readonly nodes: readonly NodeId[];
  /** If undefined, the thread asks the members for the cluster id. */
  readonly clusterId: string | undefined;
  /**
   * A numeric tag of the founded cluster that this node's data belongs to. Members of any other
   * cluster are ignored.
   */
  readonly clusterTag: number | undefined;
  readonly dataPath: string;
}

export type ToBackupThread =
  { readonly kind: 'begin' } | { readonly kind: 'trouble'; readonly id: number };
/** `opened`: the service has opened its destination. `serves`: it has started working, after `begin`. */
export type FromBackupThread = { readonly kind: 'opened' | 'serves' };

export interface BackupHost extends Pick<
  NodeContext,
  'secret' | 'localTag' | 'nodes' | 'lanes' | 'dataPath' | 'directory'
> {
  readonly clusterId: string | undefined;
  /** A bus that reaches only other processes, used to detect another process with the service's name. */
  readonly externalBus: Bus;
  /** If true, the process continues when the backup thread ends. By default, the process exits too. */
  readonly mayEnd?: boolean;
}

export class BackupThread {
  readonly #thread: ServiceThread<ToBackupThread, FromBackupThread>;
  /** One promise for each step of the service's startup, resolved by the thread's message of that kind. */
  readonly #startupSteps = {
    opened: Promise.withResolvers<void>(),
    serves: Promise.withResolvers<void>(),
  };

  /** An invalid setting ends the thread, which logs the reason. */
  constructor(start: ServiceStart, host: BackupHost) {
    const { config, memory } = start;
    const { secret, localTag, nodes, clusterId, lanes, externalBus } = host;
    const ports = {
      data: exposeBus(lanes.data),
      control: exposeBus(lanes.control),
      outside: exposeBus(externalBus),
    };
    const dataPath = join(host.dataPath, BACKUP_STATE_FOLDER);
    const data: BackupThreadData = {
      config,
      memory,
      ports,
      secret,
      localTag,
      nodes,
      clusterId,
      clusterTag: host.directory.clusterTag,
      dataPath,
    };
    const program = new URL('../../../../dist/backup/main.js', import.meta.url);
    this.#thread = new ServiceThread('backup', program, data, ({ kind }) =>
      this.#startupSteps[kind].resolve(),
    );
    this.#thread.mayEnd = host.mayEnd ?? false;
  }

  get hasEnded(): boolean {
    return this.#thread.hasEnded;
  }

  /** Resolves when the service has opened its backup destination and accepts requests. */
  untilOpened(): Promise<void> {
    return this.#startupSteps.opened.promise;
  }

  /** Tells the service to start working, and resolves once it has started. */
  begin(): Promise<void> {
    this.#thread.post({ kind: 'begin' });
    return this.#startupSteps.serves.promise;
  }

  stop(): Promise<void> {
    return this.#thread.stop();
  }

  /**
   * Asks whether the backup destination has a problem. Resolves to the problem, to 'none' if there
   * is none, or to undefined if the thread does not answer in time.
   */
  async checkDestination(): Promise<DestinationTrouble | 'none' | undefined> {
    const answer = await this.#thread.ask((id) => ({ kind: 'trouble', id }));
    return answer as DestinationTrouble | 'none' | undefined;
  }

  /** Collects the thread's metrics. */
  families(): Promise<readonly MetricFamily[]> {
    return this.#thread.families();
  }
}

/**
 * Exposes `bus` over a message port, and returns the end for the other thread. The port keeps the
 * `PortServer` alive, so no reference is stored.
 *
 * The other thread gets the bus's connection status only once, and no updates. That is harmless,
 * because the backup service does not read the status.
 */
function exposeBus(bus: Bus): PortEnd {
  const [localEnd, threadEnd] = openPort();
  void new PortServer(localEnd, bus);
  return threadEnd;
}
