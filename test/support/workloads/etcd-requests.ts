/**
 * Random requests of etcd's API, valid and invalid. They avoid the differences that docs/reference/etcd-rules.md lists.
 * There are twelve keys, because etcd's sort keeps the order of equal keys only up to that number.
 */
import type { Dice } from '@kvstore/testing';

const KEYS = [
  '\0',
  'a',
  'a\0',
  'a/1',
  'a/2',
  'ab',
  'b',
  'b\xff',
  'c',
  'd'.repeat(1_024),
  '\xff',
  '\xff\xff',
];
const BOUNDS = [...KEYS, 'a/', 'a0', 'd'.repeat(1_100), 'z'];
const VALUES = ['', '1', '2', '10', '\0\xff', 'v'.repeat(3_000)];
const LEASES = ['1', '77', '9007199254740993', '9223372036854775807'];
const OPERANDS = ['version', 'create_revision', 'mod_revision', 'value', 'lease'];

export class EtcdRequests {
  /** The store's current revision. The test keeps it up to date. */
  revision = 0;
  readonly #dice: Dice;

  constructor(dice: Dice) {
    this.#dice = dice;
  }

  next(): readonly [method: string, request: object] {
    const dice = this.#dice;
    const ID = dice.pick(LEASES);
    const share = dice.below(100);
    if (share < 25) return ['Range', this.#range()];
    if (share < 48) return ['Put', this.#put(true)];
    if (share < 53) return ['DeleteRange', { ...this.span(), prev_kv: dice.oneIn(2) }];
    if (share < 61) return ['Txn', this.#flatTxn()];
    if (share < 88) return ['Txn', this.#txn(2, dice.oneIn(4) ? 'reads' : 'all')];
    if (share < 89) return ['Compact', { revision: this.#revision() }];
    if (share < 93) return ['LeaseGrant', { ID, TTL: dice.pick([9_000, 100_000, 9e9 + 1]) }];
    const method = dice.pick(['LeaseRevoke', 'LeaseTimeToLive', 'LeaseKeepAlive', 'LeaseLeases']);
    return [method, { ID, keys: dice.oneIn(2) }];
  }

  span(openEnd = '\0'): object {
    const dice = this.#dice;
    if (dice.oneIn(2)) return { key: this.#key() };
    const end = dice.oneIn(3) ? openEnd : dice.pick(BOUNDS.slice(1));
    return { key: btoa(dice.pick(BOUNDS)), range_end: btoa(end) };
  }

  #key(): string {
    return this.#dice.oneIn(200) ? '' : btoa(this.#dice.pick(KEYS));
  }

  #revision(): number {
    return Math.max(2, this.revision + 1 - this.#dice.below(20));
  }

  #range(): object {
    const dice = this.#dice;
    const sometimes = (odds: number): number => (dice.oneIn(odds) ? this.#revision() : 0);
    return {
      ...this.span(),
      ...(dice.oneIn(2) && { sort_order: dice.below(3), sort_target: dice.below(5) }),
      limit: dice.below(6) - 1,
      revision: sometimes(5),
      serializable: dice.oneIn(4),
      keys_only: dice.oneIn(5),
      count_only: dice.oneIn(8),
      min_mod_revision: sometimes(12),
      max_mod_revision: sometimes(12),
      min_create_revision: sometimes(12),
      max_create_revision: sometimes(12),
    };
  }

  /** If both key and lease are missing, etcd names the lease in a Put, and the key in a Txn, as we do in both. */
  #put(isAlone = false): object {
    const dice = this.#dice;
    const keepsValue = dice.oneIn(12);
    const value = dice.oneIn(1_000) ? 'L'.repeat(400_000) : dice.pick(VALUES);
    return {
      key: this.#key(),
      value: keepsValue && !dice.oneIn(10) ? '' : btoa(value),
      lease: dice.oneIn(5) && !(isAlone && keepsValue) ? dice.pick(LEASES) : 0,
      prev_kv: dice.oneIn(2),
      ignore_value: keepsValue,
      ignore_lease: dice.oneIn(12),
    };
  }

  #compare(): object {
    const dice = this.#dice;
    const target = dice.below(5);
    const revision = dice.oneIn(3) ? 0 : this.#revision();
    const [value, lease] = [btoa(dice.pick(VALUES)), dice.pick(['0', ...LEASES])];
    const operand = [dice.below(5) - 1, revision, revision, value, lease][target];
    return { ...this.span(), target, result: dice.below(4), [OPERANDS[target] as string]: operand };
  }

  /** A transaction on single keys, like those that Kubernetes sends. */
  #flatTxn(): object {
    const dice = this.#dice;
    const operation = (): object =>
      dice.oneIn(2)
        ? { request_put: { ...this.#put(), lease: 0, prev_kv: false } }
        : { request_range: { ...this.#range(), range_end: undefined, revision: 0 } };
    const compare = dice.list(1, () => ({ ...this.#compare(), range_end: undefined }));
    return { compare, success: dice.list(4, operation), failure: dice.list(2, operation) };
  }

  /**
   * etcd misses a put within a delete that has an open end or is in a later nested Txn, and may panic
   * then. So deletes are bounded here, and only the first nested Txn of a list has any.
   */
  #txn(depth: number, allowed: 'reads' | 'puts' | 'all'): object {
    const dice = this.#dice;
    const operations = (): object[] => {
      let nested = 0;
      return dice.list(4, () => {
        const kind = dice.below(8);
        if (kind === 0 && depth > 0)
          return {
            request_txn: this.#txn(depth - 1, nested++ > 0 && allowed === 'all' ? 'puts' : allowed),
          };
        if (kind === 1 && allowed === 'all')
          return { request_delete_range: { ...this.span('\xff\xff\xff'), prev_kv: dice.oneIn(2) } };
        if (kind < 4 && allowed !== 'reads') return { request_put: this.#put() };
        return dice.oneIn(500) ? {} : { request_range: this.#range() };
      });
    };
    return {
      compare: dice.list(2, () => this.#compare()),
      success: operations(),
      failure: operations(),
    };
  }
}
