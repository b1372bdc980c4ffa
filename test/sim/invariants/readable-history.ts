/**
 * Checks reads of past revisions (S13): every storage must give the same version of each key at
 * every revision from its watermark on, and the same changes, whatever was merged, lost or
 * replaced. The expected versions are recorded when the first storage applies them.
 */
import type { OrderedStore } from '@kvstore/state-machine';
import type { NodeId, Revision } from '@kvstore/std';
import { identityOfChange } from '../../../libs/model/state-machine/src/authors/change-value.ts';
import {
  CHANGES_END,
  changeKey,
  decodeChangeKey,
  newestVersionKeyOf,
  setRevision,
  VERSIONS_END,
  VERSIONS_START,
  versionPrefixLength,
} from '../../../libs/model/state-machine/src/keys/ordered-keys.ts';
import { isValueRecord } from '../../../libs/model/state-machine/src/records/stored-record.ts';
import { SystemState } from '../../../libs/model/state-machine/src/system-state.ts';
import { type FaultAtlas, FaultClass } from '../world/faults/fault-atlas.ts';
import type { Ledger } from './ledger.ts';

interface Version {
  readonly revision: Revision;
  /** Undefined if the key was removed. */
  readonly record: Uint8Array | undefined;
}

export class ReadableHistory {
  readonly #ledger: Ledger;
  readonly #atlas: FaultAtlas;
  /** The versions of each key by its identity, oldest first. */
  readonly #versions = new Map<string, Version[]>();
  readonly #changes: Revision[] = [];
  #appliedIndex = 0;
  #revision = 0;

  constructor(ledger: Ledger, atlas: FaultAtlas) {
    this.#ledger = ledger;
    this.#atlas = atlas;
  }

  /** Called after every entry that some storage has applied. */
  applied(index: number, store: OrderedStore): void {
    if (index !== this.#appliedIndex + 1) return;
    this.#appliedIndex = index;
    const from = changeKey((this.#revision + 1) as Revision, 0);
    for (const { key, value } of store.scan({ from, to: CHANGES_END })) {
      const { revision } = decodeChangeKey(key);
      const identity = Buffer.from(identityOfChange(value)).toString('latin1');
      const versions = this.#versions.get(identity) ?? [];
      versions.push({ revision, record: valueAt(store, identity, revision) });
      this.#versions.set(identity, versions);
      this.#changes.push(revision);
      this.#revision = revision;
    }
  }

  /** Must be called while the store is between two entries. */
  check(node: NodeId, store: OrderedStore): void {
    const { watermark, revision: present } = SystemState.load(store);
    for (const [identity, versions] of this.#versions) {
      const first = versions.findLastIndex(({ revision }) => revision <= watermark);
      const { record } = versions[first] ?? { record: undefined };
      this.#checkVersion(node, store, identity, { revision: watermark, record });
      for (const version of versions.slice(first + 1)) {
        if (version.revision <= present) this.#checkVersion(node, store, identity, version);
      }
    }
    const from = changeKey((watermark + 1) as Revision, 0);
    const found = [...store.scan({ from, to: CHANGES_END })].map(({ key }) => decodeChangeKey(key));
    const wanted = this.#changes.filter((at) => at > watermark && at <= present);
    const isWhole = found.map(({ revision }) => revision).join() === wanted.join();
    this.#ledger.expect('S13', isWhole, () => {
      return `${node} has ${found.length} of ${wanted.length} changes above ${watermark}`;
    });
  }

  /** Counts what compactions have dropped of a store that has applied everything. */
  countDropped(store: OrderedStore): void {
    const all = [...this.#versions.values()].flat();
    const removals = all.filter(({ record }) => record === undefined).length;
    let kept = 0;
    let keptRemovals = 0;
    for (const { value } of store.scan({ from: VERSIONS_START, to: VERSIONS_END })) {
      if (isValueRecord(value)) kept += 1;
      else keptRemovals += 1;
    }
    const changes = [...store.scan({ from: changeKey(0 as Revision, 0), to: CHANGES_END })].length;
    this.#atlas.count(FaultClass.versionDropped, all.length - removals - kept);
    this.#atlas.count(FaultClass.removalDropped, removals - keptRemovals);
    this.#atlas.count(FaultClass.changeDropped, this.#changes.length - changes);
  }

  #checkVersion(
    node: NodeId,
    store: OrderedStore,
    identity: string,
    { revision, record }: Version,
  ): void {
    const found = valueAt(store, identity, revision);
    const isSame =
      found === record || (found && record && Buffer.compare(found, record) === 0) === true;
    this.#ledger.expect('S13', isSame, () => {
      const [has, had] = [found, record].map((each) => (each ? 'a value' : 'nothing'));
      return `${node} has ${has} of ${JSON.stringify(identity)} at ${revision}, where there was ${had === has ? 'another one' : had}`;
    });
  }
}

function valueAt(
  store: OrderedStore,
  identity: string,
  revision: Revision,
): Uint8Array | undefined {
  const key = newestVersionKeyOf(Buffer.from(identity, 'latin1'));
  setRevision(key, revision);
  const record = store.newest(key, versionPrefixLength(key));
  return record !== undefined && isValueRecord(record) ? record.slice() : undefined;
}
