/** Adds to a cluster's state who listens on the ports that the supervisor and its commands ask. */
import { parseHttpOrigin } from '@kvstore/std';
import type { ClusterState } from '../files/cluster-file.ts';
import { readPortHolders } from '../processes/port-holder.ts';

/** Only for the supervisor: it alone knows that the pids in `state` are still its children. */
export function withPortHolders(state: ClusterState): ClusterState {
  const holderOf = readPortHolders();
  const holderField = (processName: string, port: number | undefined) => {
    const child = state.processes.find(({ name }) => name === processName);
    const pid = child?.state === 'running' ? (child.pid ?? undefined) : undefined;
    const holder = port === undefined ? undefined : holderOf(port, pid);
    return holder && { port_holder: holder };
  };
  return {
    ...state,
    gateways: state.gateways.map((each) => ({
      ...each,
      ...holderField(each.node ?? each.name, parseHttpOrigin(each.http)?.port),
    })),
    nats: state.nats.map((each) => ({
      ...each,
      ...holderField(each.name, Number(new URL(each.url).port)),
    })),
  };
}

/** The reason why a process is not ready, if another program listens at its address. */
export function takenPortReason(address: string, flag: string): string {
  return `another program listens at ${address}: stop it, or start this cluster with another ${flag}`;
}
