/**
 * Checks leader leases as the gateways in the same process read them. While a lease is valid, no
 * other member leads (I20), and reads under it see every acknowledged write (S15). Checked after
 * every event of a leader, whenever it sends a message, and at every read.
 */
import type { LeaseBoard } from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';
import type { Ghost } from './ghost.ts';
import type { Ledger } from './ledger.ts';

export class LeaseInvariants {
  readonly #ghost: Ghost;
  readonly #ledger: Ledger;
  /** Whether the clock rates of all nodes differ by at most 10 %, as leases require. */
  readonly #clocksAgree: boolean;
  boardOf: (node: NodeId) => LeaseBoard | undefined = () => undefined;

  constructor(ghost: Ghost, ledger: Ledger, clocksAgree: boolean) {
    this.#ghost = ghost;
    this.#ledger = ledger;
    this.#clocksAgree = clocksAgree;
  }

  look(node: NodeId, term: number): void {
    if (!this.#clocksAgree || this.#readableAt(node) === undefined) return;
    const later = [...this.#ghost.leaders].find(([led]) => led > term);
    this.#ledger.expect('I20', later === undefined, () => {
      return `${node} has a lease in term ${term}, and ${later?.[1]} leads term ${later?.[0]}`;
    });
  }

  /** Called when a node sends a message that reveals that the log is committed up to `index`. */
  tells(node: NodeId, index: number): void {
    const readable = this.#readableAt(node);
    if (readable === undefined) return;
    this.#ledger.expect('S15', readable >= index, () => {
      return `${node} tells that ${index} is committed while its lease lets read ${readable}`;
    });
  }

  /** Called when a node sends a message that asks another node to lead. */
  handsOver(node: NodeId): void {
    const readable = this.#readableAt(node);
    this.#ledger.expect('I20', readable === undefined, () => {
      return `${node} asks another node to lead while its lease lets read ${readable}`;
    });
  }

  /** Called when a gateway reads under its node's lease. */
  read(node: NodeId, index: number): void {
    if (!this.#clocksAgree) return;
    const { acknowledgedIndex } = this.#ghost;
    this.#ledger.expect('S15', index >= acknowledgedIndex, () => {
      return `the lease of ${node} lets read ${index} when ${acknowledgedIndex} was acknowledged`;
    });
  }

  #readableAt(node: NodeId): number | undefined {
    return this.boardOf(node)?.readLeasedIndex();
  }
}
