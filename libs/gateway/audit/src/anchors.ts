/**
 * Saves the anchors that protect the audit log against truncation. A chain here is a sequence of
 * audit records that are linked by HMACs. An anchor is a chain's head (its last sequence number and
 * HMAC), saved in the store. Someone who can only edit the audit file cannot change the anchor, so
 * truncation is detected.
 *
 * The store has one document for each gateway, with its latest chains. A gateway merges what it
 * knows into what is stored, so its anchors survive even if the store goes back to an older state.
 *
 * Invariant: the store keeps the anchors of at most `GATEWAYS_MAX` gateways, and `CHAINS_MAX`
 * chains per gateway. Eviction never depends on a gateway's clock.
 */
import type { ChainName, ChainHead } from './record.ts';

export interface Anchor extends ChainName, ChainHead {
  /** When the chain began, in milliseconds since 1970. */
  readonly started: number;
}

export interface StoredAnchors {
  readonly gateway: string;
  readonly version: number;
  /** Log time of the last write. */
  readonly changedAt: number;
  readonly anchors: readonly Anchor[];
}

/** All methods reject if the store does not answer. */
export interface AnchorStore {
  list(): Promise<readonly StoredAnchors[]>;
  /**
   * Rejects unless the document has `version` (0 if it must not exist). Deletes the document if
   * `anchors` is undefined.
   */
  set(gateway: string, version: number, anchors: readonly Anchor[] | undefined): Promise<void>;
}

export const CHAINS_MAX = 64;
export const GATEWAYS_MAX = 64;

export class Anchors {
  readonly #gateway: string;
  readonly #store: AnchorStore;
  /**
   * This gateway's anchors as of the last `save`, oldest first. They are written again if the store
   * has lost them.
   */
  #known: readonly Anchor[] = [];

  constructor(gateway: string, store: AnchorStore) {
    this.#gateway = gateway;
    this.#store = store;
  }

  /** Saves the heads, unless the store already has them. */
  async save(heads: readonly Anchor[]): Promise<void> {
    const all = await this.#store.list();
    const own = all.find(({ gateway }) => gateway === this.#gateway);
    const stored = own?.anchors ?? [];
    this.#known = mergeAnchors([...stored, ...this.#known], heads);
    if (JSON.stringify(this.#known) === JSON.stringify(stored)) return;
    const others = all.filter((each) => each !== own);
    for (const { gateway, version } of gatewaysToEvict(others)) {
      await this.#store.set(gateway, version, undefined);
    }
    await this.#store.set(this.#gateway, own?.version ?? 0, this.#known);
  }
}

/**
 * Returns one anchor per chain. Among the `earlier` ones, the highest sequence number wins.
 * `running` has the heads of the chains being written now. They always win, and go last, because
 * only the last `CHAINS_MAX` anchors are kept.
 */
function mergeAnchors(earlier: readonly Anchor[], running: readonly Anchor[]): readonly Anchor[] {
  const highestByChain = new Map<string, Anchor>();
  for (const anchor of earlier) {
    const other = highestByChain.get(anchor.chain) ?? anchor;
    // Delete first, so that `set` moves the chain to the end of the map's order.
    highestByChain.delete(anchor.chain);
    highestByChain.set(anchor.chain, other.seq > anchor.seq ? other : anchor);
  }
  for (const { chain } of running) highestByChain.delete(chain);
  return [...highestByChain.values(), ...running].slice(-CHAINS_MAX);
}

/**
 * Returns the other gateways to evict, so that this gateway fits within `GATEWAYS_MAX`. The
 * gateways that wrote least recently are evicted.
 */
function gatewaysToEvict(others: readonly StoredAnchors[]): readonly StoredAnchors[] {
  return others.toSorted((a, b) => b.changedAt - a.changedAt).slice(GATEWAYS_MAX - 1);
}
