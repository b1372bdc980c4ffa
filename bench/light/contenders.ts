/** The stores of a run. Each has a connection and keys for each protocol. */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { Values } from '../load/values.ts';
import type { NamedProcess } from '../measure/process-usage.ts';
import { breakDown, growth, threadsOf } from '../measure/threads.ts';
import { UsageError } from '../options.ts';
import { findEtcd, startEtcd } from '../systems/etcd.ts';
import { startKvstoreCluster } from '../systems/kvstore-cluster.ts';
import type { System } from '../systems/system.ts';
import type { Teardown } from '../teardown.ts';
import { CheckedKeys } from './checked-keys.ts';
import { connect } from './connections.ts';
import type { Cost } from './figures.ts';
import type { LightOptions } from './options.ts';
import type { Protocol, Work } from './works.ts';

/** Starts our layouts and etcd, which is last in the result, and writes their keys. */
export async function startContenders(
  { layouts, works, sizes, variables, cpuProfiles }: LightOptions,
  teardown: Teardown,
): Promise<Contender[]> {
  const etcd = findEtcd();
  if (etcd === undefined) throw new UsageError('light compares with etcd: set ETCD_BIN');
  const values = new Values('json', sizes.documentBytes);
  const documents = values.all.map((value) => JSON.parse(value.toString()) as object);
  const open = async (name: string, system: System): Promise<Contender> => {
    const keys = new Map<Protocol, CheckedKeys>();
    for (const protocol of new Set(works.map((work) => work.protocol))) {
      const connection = await connect(system, protocol, documents, sizes.callers);
      teardown.add(() => connection.close());
      const checked = new CheckedKeys(`${name}-${protocol}`, connection, documents);
      await checked.callEachKey('put');
      keys.set(protocol, checked);
    }
    return new Contender(name, system, keys, await system.roles?.());
  };
  const directory = () => teardown.temporaryDirectory();
  const contenders = [];
  for (const layout of layouts) {
    const options = { layout, values, variables, cpuProfiles };
    contenders.push(await open(layout, await startKvstoreCluster(directory(), teardown, options)));
  }
  const peer = await startEtcd(etcd, directory(), teardown, undefined, values);
  return [...contenders, await open(peer.name, peer)];
}

type Roles = ReadonlyMap<string, string> | undefined;

export class Contender {
  /** The layout, or `etcd`. */
  readonly name: string;
  readonly system: System;
  readonly #keys: ReadonlyMap<Protocol, CheckedKeys>;
  readonly #firstRoles: Roles;
  #hasLeaderMoved = false;

  constructor(
    name: string,
    system: System,
    keys: ReadonlyMap<Protocol, CheckedKeys>,
    roles: Roles,
  ) {
    this.name = name;
    this.system = system;
    this.#keys = keys;
    this.#firstRoles = roles;
  }

  /** The connections stay with the first leader, so later calls may have gone to a follower. */
  get hasLeaderMoved(): boolean {
    return this.#hasLeaderMoved;
  }

  /** The names are unique among all contenders. */
  processes(): NamedProcess[] {
    return this.system.processes().map(({ name, pid }) => ({ name: `${this.name} ${name}`, pid }));
  }

  /** Resolves to the latency in ms. */
  call({ protocol, operation }: Work): Promise<number> {
    const keys = this.#keys.get(protocol);
    assert(keys !== undefined, `${this.name} has no connection for ${protocol}`);
    return keys.call(operation);
  }

  async checkAllKeys(): Promise<void> {
    for (const keys of this.#keys.values()) await keys.callEachKey('get');
  }

  /**
   * Starts to count CPU time and wake-ups, without waking a server. The returned function stops
   * counting before it asks for the roles, and divides the counts by `units`.
   */
  countCost(): (units: number) => Promise<Cost> {
    const before = threadsOf(this.system);
    return async (units) => {
      const after = threadsOf(this.system);
      const roles = await this.system.roles?.();
      this.#hasLeaderMoved ||= !isDeepStrictEqual(roles, this.#firstRoles);
      const of = (field: keyof Cost) =>
        breakDown(growth(before, after, field), after, roles, units);
      return { cpuMicros: of('cpuMicros'), wakeUps: of('wakeUps') };
    };
  }
}
