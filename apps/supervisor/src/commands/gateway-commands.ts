/**
 * Adds and removes gateways of a running cluster, by asking the supervisor and waiting for the
 * result. An interrupted command can be run again.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { assert } from '@kvstore/std';
import type { GatewayEntry } from '../files/cluster-file.ts';
import { CommandError } from '../command-error.ts';
import { fetchNotReadyReason } from '../cluster/readiness.ts';
import { requestGateways, sendControlRequest } from './control-requests.ts';

const POLL_MS = 100;
const READY_MS_MAX = 60_000;

/** Has the supervisor start a gateway, and polls that gateway until it is ready. */
export async function addGateway(
  dataDir: string,
  requestedName: string | undefined,
): Promise<void> {
  const request = { kind: 'add-gateway', name: requestedName } as const;
  const { gateway: name, state } = await sendControlRequest(dataDir, request);
  assert(name !== undefined, 'a gateway was added, and has no name');
  const currentGateway = async (): Promise<GatewayEntry> => {
    const found = (await requestGateways(dataDir)).find((each) => each.name === name);
    if (found === undefined) throw new CommandError(`${name} was removed meanwhile`);
    return found;
  };
  let gateway = await currentGateway();
  const gatewayProcess = state.processes.find((each) => each.name === name);
  printLine(`${name} runs`);
  const deadline = performance.now() + READY_MS_MAX;
  for (;;) {
    const whyNotReady = await fetchNotReadyReason(gateway);
    if (whyNotReady === undefined) break;
    if (performance.now() > deadline) {
      throw new CommandError(
        `${name} is not ready after ${READY_MS_MAX / 1_000} s: ${whyNotReady}. Its log: ${gatewayProcess?.log}`,
      );
    }
    await pause(POLL_MS);
    gateway = await currentGateway();
  }
  await sendControlRequest(dataDir, { kind: 'gateway-added', name });
  const { http, grpc, etcd } = gateway;
  printLine(
    `${name} is ready  REST ${http}  gRPC ${grpc}${etcd ? `  etcd ${etcd}` : ''}  metrics ${gatewayProcess?.metrics}`,
  );
}

export async function removeGateway(dataDir: string, name: string): Promise<void> {
  const names = (await requestGateways(dataDir)).map((each) => each.name);
  // Announce the stop only if it will happen: the supervisor refuses to remove the only gateway.
  if (names.includes(name) && names.length > 1) {
    printLine(`${name} answers 503 to /readyz, and stops in a few seconds`);
  }
  await sendControlRequest(dataDir, { kind: 'remove-gateway', name });
  printLine(`${name} has ended`);
}

function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}
