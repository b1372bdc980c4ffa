/**
 * Adds and removes gateways of a running cluster, by asking the supervisor and waiting for the
 * result. An interrupted command can be run again.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterState, GatewayEntry } from '../files/cluster-file.ts';
import { CommandError } from '../command-error.ts';
import { fetchNotReadyReason } from '../cluster/readiness.ts';

export interface GatewayCommands {
  /**
   * Asks the supervisor to add a gateway, and resolves when the process is spawned. Without a name,
   * the supervisor continues with the gateway that an interrupted command began to add. If there is
   * none, it uses the next free name.
   */
  addGateway(
    name: string | undefined,
  ): Promise<{ readonly name: string; readonly state: ClusterState }>;
  /** Notifies the supervisor that the gateway is ready. */
  notifyGatewayAdded(name: string): Promise<void>;
  /** All gateways, with the present holders of their ports. */
  gateways(): Promise<readonly GatewayEntry[]>;
  /** Asks the supervisor; resolves when the process has exited. */
  removeGateway(name: string): Promise<void>;
  readonly printProgress: (line: string) => void;
}

const POLL_MS = 100;
const READY_MS_MAX = 60_000;

/** Has the supervisor start a gateway, and polls that gateway until it is ready. */
export async function addGateway(
  commands: GatewayCommands,
  requestedName: string | undefined,
  timeoutMs = READY_MS_MAX,
): Promise<void> {
  const { name, state } = await commands.addGateway(requestedName);
  const currentGateway = async (): Promise<GatewayEntry> => {
    const found = (await commands.gateways()).find((each) => each.name === name);
    if (found === undefined) throw new CommandError(`${name} was removed meanwhile`);
    return found;
  };
  let gateway = await currentGateway();
  const gatewayProcess = state.processes.find((each) => each.name === name);
  commands.printProgress(`${name} runs`);
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const whyNotReady = await fetchNotReadyReason(gateway);
    if (whyNotReady === undefined) break;
    if (performance.now() > deadline) {
      throw new CommandError(
        `${name} is not ready after ${timeoutMs / 1_000} s: ${whyNotReady}. Its log: ${gatewayProcess?.log}`,
      );
    }
    await pause(POLL_MS);
    gateway = await currentGateway();
  }
  await commands.notifyGatewayAdded(name);
  const { http, grpc, etcd } = gateway;
  commands.printProgress(
    `${name} is ready  REST ${http}  gRPC ${grpc}${etcd ? `  etcd ${etcd}` : ''}  metrics ${gatewayProcess?.metrics}`,
  );
}

export async function removeGateway(commands: GatewayCommands, name: string): Promise<void> {
  const names = (await commands.gateways()).map((each) => each.name);
  // Announce the stop only if it will happen: the supervisor refuses to remove the only gateway.
  if (names.includes(name) && names.length > 1) {
    commands.printProgress(`${name} answers 503 to /readyz, and stops in a few seconds`);
  }
  await commands.removeGateway(name);
  commands.printProgress(`${name} has ended`);
}
