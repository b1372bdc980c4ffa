/** The requests of commands to the supervisor that runs on a data directory. */
import { join } from 'node:path';
import { clusterCommand } from '../cli/cluster-command.ts';
import {
  askSupervisor,
  type ControlReply,
  type ControlRequest,
} from '../cluster/control-socket.ts';
import { CommandError } from '../command-error.ts';
import type { ClusterState, GatewayEntry } from '../files/cluster-file.ts';

type DoneReply = Extract<ControlReply, { kind: 'done' }>;

export async function sendControlRequest(
  dataDir: string,
  request: ControlRequest,
): Promise<DoneReply> {
  const reply = await askSupervisor(join(dataDir, 'cluster'), request);
  if (reply === undefined) {
    throw new CommandError(
      `no cluster runs on ${dataDir}: \`${clusterCommand(dataDir)}\` starts one`,
    );
  }
  if (reply.kind === 'refused') throw new CommandError(reply.reason);
  return reply;
}

export async function requestGateways(dataDir: string): Promise<readonly GatewayEntry[]> {
  return (await requestState(dataDir, { kind: 'status' })).gateways;
}

/** Sends the request, and returns the resulting cluster state. */
export async function requestState(
  dataDir: string,
  request: ControlRequest,
): Promise<ClusterState> {
  return (await sendControlRequest(dataDir, request)).state;
}

/** Returns undefined if no cluster is running, or if it is shutting down. */
export async function readRunningClusterState(dataDir: string): Promise<ClusterState | undefined> {
  const reply = await askSupervisor(join(dataDir, 'cluster'), { kind: 'status' }).catch(
    () => undefined,
  );
  return reply?.kind === 'done' ? reply.state : undefined;
}
