/** Finds the `DefinitionKind` of a stored definition, including one that no feature of this build declares. */
import { assert } from '@kvstore/std';
import type { DefinitionKind } from './definition-kind.ts';
import { type DefinitionId, DEFINITIONS_LEVEL } from './definition-table.ts';

export const AUDIT_ANCHORS_KIND = 'audit-anchors';
/**
 * Applies to kinds that no feature declares: their definitions are copied to mirrors, unless the
 * kind's name has this prefix.
 */
const REGIONAL_PREFIX = 'region-';

export class DefinitionKinds {
  /** In the order of the features. */
  readonly all: readonly DefinitionKind[];

  constructor(features: readonly { readonly definitionKinds: readonly DefinitionKind[] }[]) {
    this.all = [
      ...features.flatMap(({ definitionKinds }) => definitionKinds),
      opaqueKind(AUDIT_ANCHORS_KIND, { isCopied: false }),
    ];
    const names = new Set(this.all.map(({ name }) => name));
    assert(names.size === this.all.length, 'definition kinds must have unique names');
  }

  byName(name: string): DefinitionKind {
    const declared = this.all.find((kind) => kind.name === name);
    return declared ?? opaqueKind(name, { isCopied: !name.startsWith(REGIONAL_PREFIX) });
  }

  /** Names a definition for messages, such as "the quota of the namespace shop". No two ids have the same description. */
  describe(id: DefinitionId): string {
    const where = id.namespace === '' ? '' : ` of the namespace ${id.namespace}`;
    return `${this.byName(id.kind).describe(id)}${where}`;
  }
}

/**
 * Creates a kind whose definitions the store keeps and restores, but never interprets. Gateways use
 * such kinds for their own bookkeeping. `isCopied` says whether mirrors copy the definitions.
 */
export function opaqueKind(
  name: string,
  { isCopied }: { readonly isCopied: boolean },
): DefinitionKind {
  return {
    name,
    requiredLevel: () => DEFINITIONS_LEVEL,
    invalidReason: () => undefined,
    describe: (id) => `the ${name} ${id.name}`,
    effects: undefined,
    restore: {
      pause: undefined,
      reportField: undefined,
      isEquivalent: undefined,
      findObstacle: undefined,
      remedies: {},
    },
    mirror: {
      isCopied: () => isCopied,
      isWritableWhenDemoted: false,
      phase: undefined,
      unsupportedIfActive: undefined,
    },
    permissions: { read: 'read', change: 'write' },
    audit: { textFields: [] },
    encodeStatus: undefined,
  };
}
