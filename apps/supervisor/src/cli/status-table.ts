/** The processes of a cluster as a table for a terminal. */
import { textTable } from '@kvstore/std';
import type { ClusterState, ProcessEntry } from '../files/cluster-file.ts';

const HEADER = ['NAME', 'APP', 'NODE', 'PID', 'STATE', 'ADDRESS'];

export function statusTable(state: ClusterState): string {
  return textTable([HEADER, ...state.processes.map((each) => row(each, state))]);
}

function row(entry: ProcessEntry, state: ClusterState): readonly string[] {
  const { name, app, node, exit } = entry;
  const pid = entry.state === 'running' ? String(entry.pid) : '-';
  const stateText = exit === null ? entry.state : `${entry.state} (${exit})`;
  return [name, app, node ?? '-', pid, stateText, address(entry, state)];
}

function address({ name, metrics }: ProcessEntry, { gateways, nats }: ClusterState): string {
  const gateway = gateways.find((each) => (each.node ?? each.name) === name);
  const server = nats.find((each) => each.name === name);
  return gateway?.http ?? server?.url ?? metrics ?? '-';
}
