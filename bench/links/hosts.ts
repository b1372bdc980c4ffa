/**
 * Three hosts as network namespaces. Each has one interface to the others, with the bandwidth under
 * test, and one without a limit to the benchmark, which so is a client next to every host.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { UsageError } from '../options.ts';
import { Child, type ChildOptions } from '../systems/child.ts';
import type { Teardown } from '../teardown.ts';

export interface Network {
  /** 0 adds no delay. */
  readonly roundTripMs: number;
  /** What each host can send to the others. Undefined: no limit. */
  readonly mbit: number | undefined;
}

export interface Host {
  readonly number: number;
  /** The address for clients. */
  readonly address: string;
  /** The address at which the other hosts reach this one. */
  readonly peerAddress: string;
  /** The address to which a member binds its port for the others. */
  readonly peerBindAddress: string;
  start(program: ChildOptions): Child;
}

const HOSTS = 3;
/** The queue of a link, as in a switch. */
const QUEUE_MS = 50;

/** The addresses are from the range that RFC 2544 reserves for benchmarks. */
export function createHosts(
  { roundTripMs, mbit }: Network,
  peerPorts: readonly number[],
  teardown: Teardown,
): readonly Host[] {
  if (process.getuid?.() !== 0) throw new UsageError('This needs Linux, root and iproute2.');
  const hub = createNamespace('hub', teardown);
  ip(`-n ${hub} link add lan up type bridge`);
  return Array.from({ length: HOSTS }, (_, at): Host => {
    const number = at + 1;
    const name = createNamespace(String(number), teardown);
    const [address, peerAddress] = [`198.18.${number}.2`, `198.19.0.${number}`];
    ip(`link add ${name} up type veth peer name client netns ${name}`);
    // The kernel removes the interfaces of a deleted namespace only a while later.
    teardown.add(() => ip(`link delete ${name}`));
    ip(`address add 198.18.${number}.1/24 dev ${name}`);
    ip(`-n ${hub} link add to${number} up master lan type veth peer name peers netns ${name}`);
    ip(`-n ${name} address add ${address}/24 dev client`);
    ip(`-n ${name} address add ${peerAddress}/24 dev peers`);
    for (const device of ['lo', 'client', 'peers']) ip(`-n ${name} link set ${device} up`);
    if (mbit !== undefined) {
      const limit = `tbf rate ${mbit}mbit burst 64kb latency ${QUEUE_MS}ms`;
      ip(`netns exec ${name} tc qdisc add dev peers root ${limit}`);
    }
    const start = ({ command, args, ...rest }: ChildOptions) =>
      new Child(
        { ...rest, command: 'ip', args: ['netns', 'exec', name, command, ...args] },
        teardown,
      );
    if (roundTripMs === 0)
      return { number, address, peerAddress, peerBindAddress: peerAddress, start };
    const relay = join(import.meta.dirname, 'delay-relay.ts');
    const args = [relay, peerAddress, roundTripMs / 2, ...peerPorts].map(String);
    start({ name: `relay ${number}`, command: process.execPath, args });
    return { number, address, peerAddress, peerBindAddress: '127.0.0.1', start };
  });
}

function createNamespace(suffix: string, teardown: Teardown): string {
  const name = `kv${process.pid}-${suffix}`;
  ip(`netns add ${name}`);
  teardown.add(() => ip(`netns delete ${name}`));
  return name;
}

function ip(line: string): void {
  execFileSync('ip', line.split(' '), { stdio: ['ignore', 'ignore', 'inherit'] });
}
