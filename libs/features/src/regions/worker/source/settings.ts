/** The history retention rule and the definitions, in the form that is sent to a standby. */
import type { FoundDefinition, MirrorItem } from '@kvstore/state-machine';
import { revision } from '@kvstore/std';
import { DEFINITION_KINDS } from '../../../apply.ts';
import { SINK_KIND } from '../../../sinks/apply/sink-body.ts';
import { cursorAfter } from '../../../sinks/worker/cursor.ts';
import { decodeSink, encodeSink, type Sink } from '../../../sinks/worker/sink.ts';
import { ask, type MirrorClient } from '../mirror/store.ts';

/** Throws `FailureException`. */
export async function settingItems(
  client: MirrorClient,
  definitions: readonly FoundDefinition[],
): Promise<MirrorItem[]> {
  const { ageMs, revisions } = await ask(client, { kind: 'retention' });
  return [{ kind: 'retention', rule: { ageMs, revisions } }, ...definitions.map(itemOf)];
}

export function phaseOf({ id, state }: FoundDefinition): 'building' | 'ready' | 'failed' {
  return DEFINITION_KINDS.of(id.kind).mirror.phase?.(state) ?? 'ready';
}

/** A sink is copied paused and without its cursor, which means nothing in the other region. */
function itemOf(found: FoundDefinition): MirrorItem {
  const { id, body } = found;
  if (id.kind !== SINK_KIND) return { kind: 'definition', id, body };
  const { settings, owner } = decodeSink(found);
  const paused: Sink = { mode: 'restored', cursor: cursorAfter(revision(0)), settings, owner };
  return { kind: 'definition', id, body: encodeSink(paused) };
}
