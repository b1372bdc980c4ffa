/**
 * Changes a running cluster on request: starts and stops processes, adds and removes nodes and
 * gateways. This class manages only processes, ports, passwords and directories. The "member list"
 * here is the supervisor's own record of which nodes and gateways to run. Raft membership is
 * decided by the cluster itself, which `member-commands.ts` asks through a gateway.
 *
 * In the layout `services`, a node is a consensus and a storage process, and gateways are added
 * separately. In the layout `nodes`, a node is one process that includes its gateway. Each process
 * has its own NATS user, so every addition or removal makes the nats-servers reload their
 * configuration.
 *
 * An `add` without a name takes the next unused number. If that command is interrupted and run
 * again, it must not add a second node or gateway. So the number is saved as "pending" (the field
 * `begun`), and is reused until `markNodeAdded` or `markGatewayAdded` reports that the addition is
 * complete.
 *
 * Invariant: a node is on the member list before its first process runs. Its directory is moved
 * aside only after all its processes have exited and the node is off the list.
 */
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { REMOVED_NODES_FOLDER } from '@kvstore/config';
import { logSize } from '@kvstore/lifecycle';
import { App } from '../files/cluster-file.ts';
import { CommandError } from '../command-error.ts';
import {
  type GatewayList,
  gatewayName,
  gatewayNumber,
  nextGateway,
  withGateway,
  withoutGateway,
} from '../files/gateway-list.ts';
import { writtenSince } from '../processes/log-tail.ts';
import {
  pendingNodeFor,
  type MemberList,
  nodeName,
  nodeNumber,
  withAdditionCompleted,
  withPendingNode,
  withMember,
  withoutMember,
  withPortsTransferred,
  writeMemberList,
} from '../files/member-list.ts';
import {
  portsForAddedGateway,
  metricsPortsForAddedProcesses,
  type PortPlan,
  withoutNodePorts,
} from './port-plan.ts';
import { signal } from '../processes/signal.ts';
import type { Supervisor } from '../processes/supervisor.ts';
import { planCluster, type TopologyInput } from './topology.ts';

const DATA_SUBFOLDERS = [App.consensus, App.storage];
const NATS_RELOADED_LOG_TEXT = 'Reloaded server configuration';
const RELOAD_WAIT_MS = 5_000;
const RELOAD_POLL_MS = 20;

export class RunningCluster {
  readonly supervisor: Supervisor;
  #topology: TopologyInput;
  /** One change at a time: each rewrites the same files. */
  #changeQueueTail: Promise<unknown> = Promise.resolve();
  /** Gateways removed since the start, so that a retried removal succeeds. */
  readonly #removedGateways = new Set<number>();

  constructor(input: TopologyInput, supervisor: Supervisor) {
    this.#topology = input;
    this.supervisor = supervisor;
  }

  /**
   * Spawns the processes of a new node, or of an existing one that is not running. `replaces` names
   * the node that the new one will replace, if any. Without `name`, an interrupted addition with
   * the same `replaces` is resumed, or else the next unused number is taken. Resolves with the
   * node's name once its processes are spawned. Rejects with `CommandError`.
   */
  addNode(name: string | undefined, replaces: string | undefined): Promise<string> {
    return this.#serialize(() => this.#addNode(name, replaces));
  }

  /** Records that the node has become a voter, so that the next `add` without a name creates a new node. */
  markNodeAdded(name: string): Promise<void> {
    return this.#serialize(async () =>
      this.#saveMembers(withAdditionCompleted(this.#topology.members, requireNodeNumber(name))),
    );
  }

  /**
   * Stops the node's processes permanently and moves its directory aside. Resolves with a
   * description of where the data is now. Rejects with `CommandError`.
   */
  removeNode(name: string): Promise<string> {
    return this.#serialize(() => this.#removeNode(name));
  }

  /**
   * Spawns a new gateway, or one that is not running. Without `name`, an interrupted addition is
   * resumed, or else the next number is taken. Resolves with the gateway's name. Rejects with
   * `CommandError`.
   */
  addGateway(name: string | undefined): Promise<string> {
    return this.#serialize(() => this.#addGateway(name));
  }

  /**
   * Records that the gateway is ready, and so no longer pending. The next `add` without a name then
   * creates a new gateway.
   */
  markGatewayAdded(name: string): Promise<void> {
    return this.#serialize(async () => {
      const { numbers, begun: pendingGateway } = this.#gateways;
      if (pendingGateway !== gatewayNumber(name)) return;
      const withoutPending = { numbers };
      this.#saveMembers(this.#withGateways(withoutPending));
    });
  }

  /** Stops a gateway, then removes its NATS user. Rejects with `CommandError`. */
  removeGateway(name: string): Promise<void> {
    return this.#serialize(() => this.#removeGateway(name));
  }

  async #addGateway(name: string | undefined): Promise<string> {
    const { ports, options } = this.#topology;
    this.#rejectInNodesLayout('`add` adds a node with its gateway');
    const { numbers, begun: pendingGateway } = this.#gateways;
    const number =
      name === undefined ? (pendingGateway ?? nextGateway(numbers)) : gatewayNumber(name);
    if (!numbers.includes(number)) {
      const newPorts = await portsForAddedGateway(number, ports, options);
      const gateways = [...ports.gateways, newPorts].sort((a, b) => a.number - b.number);
      // Only an addition without a name is recorded as pending. One with a name is resumed by
      // giving the name again.
      const list = withGateway(
        { numbers, begun: name === undefined ? number : pendingGateway },
        number,
      );
      this.#applyPlan(this.#withGateways(list), { ...ports, gateways });
      this.#removedGateways.delete(number);
    }
    await this.#reloadNats();
    this.supervisor.ensureStarted(gatewayName(number));
    return gatewayName(number);
  }

  #rejectInNodesLayout(alternative: string): void {
    if (this.#topology.options.layout !== 'nodes') return;
    throw new CommandError(`every node of this cluster is a gateway: ${alternative}`);
  }

  async #removeGateway(name: string): Promise<void> {
    this.#rejectInNodesLayout('`remove NODE` removes both');
    const number = gatewayNumber(name);
    const { numbers } = this.#gateways;
    if (numbers.includes(number)) {
      if (numbers.length === 1) {
        throw new CommandError(
          `${name} is the only gateway, and the cluster would be unreachable without it: add another one first`,
        );
      }
      await this.supervisor.drainAndStop(name);
      const { ports } = this.#topology;
      const gateways = ports.gateways.filter((each) => each.number !== number);
      const list = withoutGateway(this.#gateways, number);
      this.#applyPlan(this.#withGateways(list), { ...ports, gateways });
      this.#removedGateways.add(number);
    } else if (!this.#removedGateways.has(number)) {
      throw new CommandError(
        `there is no ${name}; there are ${numbers.map(gatewayName).join(', ')}`,
      );
    }
    // Reload even if the gateway was already removed, because an earlier reload may have failed.
    await this.#reloadNats();
  }

  /**
   * The gateways' numbers. `begun` is the pending gateway: one that was added without a name, and
   * is not yet known to be ready.
   */
  get #gateways(): GatewayList {
    const { members, ports } = this.#topology;
    return members.gateways ?? { numbers: ports.gateways.map(({ number }) => number) };
  }

  #withGateways(gateways: GatewayList): MemberList {
    return { ...this.#topology.members, gateways };
  }

  async #addNode(name: string | undefined, replaces: string | undefined): Promise<string> {
    const { members } = this.#topology;
    const replacedNumber = replaces === undefined ? undefined : this.#requireMember(replaces);
    let number =
      name === undefined ? pendingNodeFor(members, replacedNumber) : requireNodeNumber(name);
    if (number === undefined) {
      // There is neither a name nor an addition to resume. `withPendingNode` adds the next number.
      number = members.highest + 1;
      await this.#planNewNode(withPendingNode(members, replacedNumber));
    } else if (!members.numbers.includes(number)) {
      await this.#planNewNode(this.#withNewMember(number));
    }
    const node = nodeName(number);
    // Reload even if nothing new was added, because an earlier reload may have failed.
    await this.#reloadNats();
    this.supervisor.ensureNodeStarted(node);
    return node;
  }

  #withNewMember(number: number): MemberList {
    const { members } = this.#topology;
    if (number > members.highest) return withMember(members, number);
    const next = nodeName(members.highest + 1);
    throw new CommandError(
      `${nodeName(number)} is an old name, and names are never reused: add ${next}`,
    );
  }

  /**
   * Assigns ports to the newest node in `members`, saves the list, and tells the supervisor about
   * the node's processes.
   */
  async #planNewNode(members: MemberList): Promise<void> {
    const { directory, ports, options } = this.#topology;
    const node = nodeName(members.highest);
    // Look for old data in the subfolders. The node's folder itself may already exist without data,
    // as the mount point of a disk for this node.
    if (DATA_SUBFOLDERS.some((part) => existsSync(join(directory.dataDir, node, part)))) {
      throw new CommandError(`${node} has a data directory already: choose another name`);
    }
    if (options.layout === 'nodes') {
      // In this layout a node is a single process, which uses the ports of a gateway.
      const newPorts = await portsForAddedGateway(members.highest, ports, options);
      this.#applyPlan(members, { ...ports, gateways: [...ports.gateways, newPorts] });
      return;
    }
    const [consensus, storage] = await metricsPortsForAddedProcesses(2, ports, options);
    this.#applyPlan(members, {
      ...ports,
      consensus: [...ports.consensus, { metrics: consensus as number }],
      storage: [...ports.storage, { metrics: storage as number }],
    });
  }

  async #removeNode(name: string): Promise<string> {
    const { members, directory, ports, options } = this.#topology;
    // An interrupted removal may have left only the NATS reload and the move of the directory to
    // do.
    if (!this.#isOnlyDirectoryLeft(name)) {
      const number = this.#requireMember(name);
      const remaining = withoutMember(members, number);
      if (options.layout === 'nodes') {
        await this.supervisor.drainAndStop(name);
        // If a replacement was added for this node, the replacement restarts on this node's ports.
        const successor = pendingNodeFor(members, number);
        const list =
          successor === undefined ? remaining : withPortsTransferred(remaining, number, successor);
        this.#applyPlan(list, withoutNodePorts(ports, number, successor));
        if (successor !== undefined) await this.#restart(nodeName(successor));
      } else {
        await this.supervisor.stopNode(name);
        // The lists of ports have the same order as the member numbers.
        const memberIndex = members.numbers.indexOf(number);
        this.#applyPlan(remaining, {
          ...ports,
          consensus: ports.consensus.toSpliced(memberIndex, 1),
          storage: ports.storage.toSpliced(memberIndex, 1),
        });
      }
    }
    await this.#reloadNats();
    return setAside(directory.dataDir, name);
  }

  async #restart(node: string): Promise<void> {
    await this.supervisor.stopNode(node);
    this.supervisor.ensureNodeStarted(node);
  }

  /** Whether the node is off the member list, but its directory has not been moved yet. */
  #isOnlyDirectoryLeft(name: string): boolean {
    const { members, directory } = this.#topology;
    const number = requireNodeNumber(name);
    if (members.numbers.includes(number) || number > members.highest) return false;
    return existsSync(join(directory.dataDir, name));
  }

  #requireMember(name: string): number {
    const { numbers } = this.#topology.members;
    const number = requireNodeNumber(name);
    if (numbers.includes(number)) return number;
    throw new CommandError(`there is no ${name}; there are ${numbers.map(nodeName).join(', ')}`);
  }

  /**
   * Plans the cluster's processes for these members and ports, and hands the plan to the
   * supervisor. The member list is saved first, before any process can start from the plan. If
   * saving fails, the in-memory state is unchanged too.
   */
  #applyPlan(members: MemberList, ports: PortPlan): void {
    const next = { ...this.#topology, members, ports };
    const plan = planCluster(next);
    writeMemberList(next.directory, members);
    this.#topology = next;
    this.supervisor.replan(plan);
  }

  #saveMembers(members: MemberList): void {
    writeMemberList(this.#topology.directory, members);
    this.#topology = { ...this.#topology, members };
  }

  /**
   * Makes the nats-servers reload their configuration, and waits until they have. The NATS user of
   * a new process is accepted only after that.
   */
  async #reloadNats(): Promise<void> {
    const servers = this.supervisor
      .runningProcessesOf(App.nats)
      .map(({ pid, log: logPath }) => ({ pid, log: logPath, offset: logSize(logPath) }));
    for (const { pid } of servers) signal(pid, 'SIGHUP');
    const deadline = performance.now() + RELOAD_WAIT_MS;
    while (!servers.every((each) => this.#hasReloaded(each))) {
      if (performance.now() > deadline) {
        throw new CommandError('a nats-server did not load its new configuration: see its log');
      }
      await pause(RELOAD_POLL_MS);
    }
  }

  /**
   * Whether the server has logged a reload since `offset`. Also true if waiting is pointless: the
   * server has stopped and will read the configuration when it starts, or its log is gone.
   */
  #hasReloaded({
    pid,
    log: logPath,
    offset,
  }: {
    pid: number;
    log: string;
    offset: number;
  }): boolean {
    if (!this.supervisor.runningProcessesOf(App.nats).some((each) => each.pid === pid)) return true;
    return writtenSince(logPath, offset)?.includes(NATS_RELOADED_LOG_TEXT) ?? true;
  }

  #serialize<T>(change: () => Promise<T>): Promise<T> {
    const result = this.#changeQueueTail.then(change);
    this.#changeQueueTail = result.catch(() => undefined);
    return result;
  }
}

function requireNodeNumber(name: string): number {
  const number = nodeNumber(name);
  if (number === undefined)
    throw new CommandError(`"${name}" is not a node: nodes are called node-1, node-2 …`);
  return number;
}

/**
 * Moves the data aside instead of deleting it, in case it is needed later. A mount point cannot be
 * moved and stays, but the node is still removed.
 */
function setAside(dataDir: string, node: string): string {
  const from = join(dataDir, node);
  if (!existsSync(from)) return 'it had no data directory any more';
  const removedDirectory = join(dataDir, REMOVED_NODES_FOLDER);
  const time = new Date().toISOString().replaceAll(/[:.]/g, '-');
  try {
    mkdirSync(removedDirectory, { recursive: true, mode: 0o700 });
    renameSync(from, join(removedDirectory, `${node}-${time}`));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return `its data stays in ${from}, which cannot be moved (${code ?? 'unknown error'}) and must be removed manually`;
  }
  return 'its data is kept below removed/';
}
