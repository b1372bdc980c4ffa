/** How many threads serve the connections of a node (ADR 41). */
import { Socket } from 'node:net';
import type { Transferable } from 'node:worker_threads';
import { errorCode } from '@kvstore/lifecycle';
import type { ServicePart } from '../memory/memory-budget.ts';
import { autoThreads, type Machine } from './auto-threads.ts';

/**
 * `parts` are the services that this process runs. Only a node, which has both gateway and storage,
 * can use several threads. `warning` explains why only one thread is used although more were
 * requested.
 */
export function chooseThreads(
  option: number | 'auto',
  parts: readonly ServicePart[],
  machine: Machine,
  canTransfer = canTransferSockets,
): { readonly gatewayThreads: number; readonly warning?: string } {
  const wanted = option === 'auto' ? autoThreads(machine) : option;
  if (wanted === 1 || !parts.includes('gateway')) return { gatewayThreads: 1 };
  if (!parts.includes('storage')) {
    // No warning, because the systemd unit sets `auto` for every kind of process.
    if (option === 'auto') return { gatewayThreads: 1 };
    const warning = 'gateway_threads has no effect on a gateway process: start more gateways';
    return { gatewayThreads: 1, warning };
  }
  if (canTransfer()) return { gatewayThreads: wanted };
  const warning = `this node runs 1 gateway thread instead of ${wanted}, because Node.js ${process.versions.node} cannot pass connections between threads: update Node.js`;
  return { gatewayThreads: 1, warning };
}

/**
 * Whether this Node.js can pass a connection to another thread. The test transfers an unconnected
 * socket, which is expected to fail. Only versions that support socket transfers fail with the
 * error code below.
 */
function canTransferSockets(): boolean {
  const socket = new Socket();
  try {
    structuredClone(socket, { transfer: [socket as unknown as Transferable] });
    return false;
  } catch (error) {
    return errorCode(error) === 'ERR_WORKER_HANDLE_NOT_TRANSFERABLE';
  }
}
