/** How many threads serve the connections of a node (ADR 41). */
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
): { readonly gatewayThreads: number; readonly warning?: string } {
  const wanted = option === 'auto' ? autoThreads(machine) : option;
  if (wanted === 1 || !parts.includes('gateway')) return { gatewayThreads: 1 };
  if (!parts.includes('storage')) {
    // No warning, because the systemd unit sets `auto` for every kind of process.
    if (option === 'auto') return { gatewayThreads: 1 };
    const warning = 'gateway_threads has no effect on a gateway process: start more gateways';
    return { gatewayThreads: 1, warning };
  }
  return { gatewayThreads: wanted };
}
