/** Definitions that concern one region. A standby does not copy them, and may write its own. */
import type { DefinitionId } from '../definition-table.ts';
import { SINK_KIND } from '../sink-cursors.ts';

const HOLD_NAME = /^mirror-[\da-f]{13}$/;

export function isLocalDefinition(id: DefinitionId): boolean {
  const { kind, name } = id;
  return kind === SINK_KIND
    ? isHoldName(name)
    : kind === 'audit-anchors' || kind.startsWith('region-');
}

/** The sink by which a source holds history for the standby with this cluster id. */
export function holdName(standby: string): string {
  return `mirror-${standby}`;
}

export function isHoldName(name: string): boolean {
  return HOLD_NAME.test(name);
}
