/**
 * Compares three real nodes with a model of their disks.
 *
 * Invariants
 *   1. At most one store acknowledges writes. The one exception: without `wait_for_init`, the first
 *      machine has run on an empty disk while no member ran.
 *   2. A store founded under that exception keeps its keys, and both stores raise the alarm when they meet.
 *   3. The first store keeps every write that it has acknowledged, and gives no revision twice.
 */
import { eventually } from '@kvstore/testing';
import type { Command, Machine } from './machine.ts';
import type { Way } from './ways.ts';

export interface Place {
  readonly machine: Machine;
  /** `second` means that the disk holds keys of a second store. */
  disk: 'member' | 'empty' | 'second';
  /** The member whose disk this machine has, or has lost. */
  name: string;
  isRemoved: boolean;
  /** The exception of invariant 1 applies. */
  mayFound: boolean;
  /** The machine's current process joins the cluster as soon as a majority runs. */
  isJoining: boolean;
}

/** A cluster under load of other tests may take this long to grow. */
export const SETTLE_MS = 180_000;
/** The timeout for writes that are expected to fail. */
const PROBE_TIMEOUT = '500ms';

export class ClusterModel {
  readonly way: Way;
  readonly places: readonly Place[];
  #storeId: string | undefined;
  /** The revision of each key in the first store. */
  readonly #written = new Map<string, number>();
  #secondKeys: string[] = [];
  #keys = 0;

  constructor(way: Way, machines: readonly Machine[]) {
    this.way = way;
    this.places = machines.map((machine) => ({
      machine,
      disk: 'member',
      name: '',
      isRemoved: false,
      mayFound: false,
      isJoining: false,
    }));
  }

  get runningMembers(): readonly Place[] {
    return this.places.filter(({ disk, machine }) => disk === 'member' && machine.isRunning);
  }

  get hasMajority(): boolean {
    return this.runningMembers.length >= 2;
  }

  commandOf({ machine }: Place): Command {
    const all = this.places.map((each) => each.machine);
    return this.way.command(machine, all);
  }

  /** Starts the machines in this order, and founds the cluster as the manual says. */
  async setUp(order: readonly Place[]): Promise<void> {
    const [first, ...others] = this.places.map(({ machine }) => machine) as [Machine, ...Machine[]];
    for (const place of order) place.machine.start(this.commandOf(place));
    const addsMembers = !this.way.waitsForInit && this.commandOf(order[0]!).app === 'node';
    const isComplete = async (): Promise<boolean> => {
      if (this.way.waitsForInit) await first.ask('POST', 'admin/init', {});
      for (const { number } of addsMembers ? others : []) {
        await first.ask('POST', 'admin/members', { node: `node-${number}` });
      }
      return (await first.voters()).length === 3;
    };
    await eventually('three nodes vote', isComplete, SETTLE_MS);
    for (const place of this.places) await this.learnName(place);
    this.#storeId = await first.storeId();
  }

  async learnName(place: Place): Promise<void> {
    await eventually(`machine ${place.machine.number} serves as a member`, () => {
      const [, name] = /"node":"([^"]+)".*"msg":"the node serves"/.exec(place.machine.output) ?? [];
      place.name = name ?? '';
      return name !== undefined;
    });
  }

  /** Waits for what has to follow from the last step, then writes at every machine. */
  async check(): Promise<void> {
    for (const place of this.places) {
      if (place.isJoining && place.machine.isRunning && this.hasMajority) await this.#join(place);
      const [first] = this.places;
      const isUnguarded = !this.way.waitsForInit && this.runningMembers.length === 0;
      if (place === first && place.machine.isRunning && isUnguarded) place.mayFound = true;
    }
    const running = this.places.filter(({ machine }) => machine.isRunning);
    await Promise.all(running.map((place) => this.#write(place)));
    for (const place of running) if (place.disk === 'second') await this.#checkSecond(place);
  }

  /** Checks that every member can read every write. Call it when all of them run. */
  async checkWrites(): Promise<void> {
    expect(new Set(this.#written.values()).size).toBe(this.#written.size);
    for (const { machine } of this.runningMembers) {
      for (const [key, revision] of this.#written) {
        let text = '';
        await eventually(`machine ${machine.number} answers`, async () => {
          const answer = await machine.ask('POST', 'batch/get', { keys: [key] });
          text = answer.text;
          return answer.status === 200;
        });
        expect(text).toMatch(new RegExp(`"key":"${key}".*"mod_revision":${revision}\\b`));
      }
    }
  }

  forgetSecondStore(): void {
    this.#secondKeys = [];
  }

  async #join(place: Place): Promise<void> {
    const { machine, name } = place;
    const hasJoined = async (): Promise<boolean> => {
      const voters = await machine.voters();
      return voters.length === 3 && !voters.includes(name);
    };
    await eventually(`machine ${machine.number} replaces ${name}`, hasJoined, SETTLE_MS);
    await this.learnName(place);
    Object.assign(place, { disk: 'member', isRemoved: false, isJoining: false, mayFound: false });
  }

  async #write(place: Place): Promise<void> {
    const { machine } = place;
    const mustSucceed = place.disk === 'second' || (place.disk === 'member' && this.hasMajority);
    let key = '';
    let answer = { status: 0, text: '' };
    const put = async (): Promise<boolean> => {
      key = `key-${++this.#keys}`;
      answer = await machine.ask(
        'PUT',
        `keys/${key}?timeout=${mustSucceed ? '5s' : PROBE_TIMEOUT}`,
        {},
      );
      return answer.status === 201;
    };
    if (mustSucceed)
      await eventually(() => `machine ${machine.number} writes: ${answer.text}`, put);
    else if (!(await put())) return;
    if ((await machine.storeId()) === this.#storeId) {
      this.#written.set(key, (JSON.parse(answer.text) as { revision: number }).revision);
      return;
    }
    if (!place.mayFound) throw new Error(`machine ${machine.number} serves a second store`);
    place.disk = 'second';
    this.#secondKeys.push(key);
  }

  async #checkSecond({ machine }: Place): Promise<void> {
    const members = this.runningMembers.map((each) => each.machine);
    for (const each of members.length > 0 ? [machine, ...members] : []) {
      await eventually(`machine ${each.number} raises the alarm`, () => each.hasAlarm());
    }
    for (const key of this.#secondKeys) {
      expect((await machine.ask('GET', `keys/${key}`)).status).toBe(200);
    }
  }
}
