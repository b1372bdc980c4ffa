/**
 * Rolls a node's disk back to an old copy. The copy is made while the node's processes are dead. It
 * is put back only after a later start that every other node remembers, because a rollback is
 * otherwise undetectable. Only one disk is rolled back at a time, until it has caught up.
 */
import { Dice } from '../dice.ts';
import type { DiskCopy, SimCluster, SimNode } from '../sim-cluster.ts';

const PERIOD_MS = 400;

export class Rewinds {
  readonly #cluster: SimCluster;
  readonly #dice: Dice;
  readonly #restart: (node: SimNode) => void;
  readonly #tell: (what: string) => void;
  #kept: { readonly node: SimNode; readonly copy: DiskCopy } | undefined;
  /** The rolled-back node, and the index that it held before the rollback. */
  #rewound: { readonly node: SimNode; readonly index: number } | undefined;

  constructor(
    cluster: SimCluster,
    seed: number,
    restart: (node: SimNode) => void,
    tell: (what: string) => void,
  ) {
    this.#cluster = cluster;
    this.#dice = new Dice(seed, 'rewinds');
    this.#restart = restart;
    this.#tell = tell;
  }

  get nextMs(): number {
    return this.#dice.exponential(PERIOD_MS);
  }

  act(): void {
    if (this.#kept === undefined) this.#keep(this.#dice.pick(this.#cluster.nodes));
    else this.#putBack(this.#kept.node, this.#kept.copy);
  }

  #keep(node: SimNode): void {
    if (node.sequencer === undefined || node.storage?.isAlive !== true) return;
    this.#kill(node);
    const copy = { disk: node.disk.copy(), files: node.files.copy() };
    this.#kept = { node, copy };
    this.#tell(`disk of ${node.id} is copied`);
    this.#restart(node);
  }

  #putBack(node: SimNode, copy: DiskCopy): void {
    if (node.sequencer === undefined || !this.#cluster.isStartKnown(node) || !this.#isWhole) return;
    this.#kill(node);
    this.#rewound = { node, index: node.files.durable.index };
    this.#kept = undefined;
    this.#tell(`the old copy of ${node.id} is put back`);
    this.#cluster.putBack(node, copy);
    this.#restart(node);
  }

  #kill({ consensus, storage }: SimNode): void {
    for (const process of [consensus, storage]) if (process) this.#cluster.kill(process);
  }

  get #isWhole(): boolean {
    if (this.#rewound === undefined) return true;
    const { node, index } = this.#rewound;
    return node.sequencer?.isUnderRepair === false && node.files.durable.index >= index;
  }
}
