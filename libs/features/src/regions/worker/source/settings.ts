/** The history retention rule and the definitions, in the form that is sent to a standby. */
import type { FoundDefinition, MirrorItem } from '@kvstore/state-machine';
import { revision } from '@kvstore/std';
import { cursorAfter, decodeSink, encodeSink, type Sink } from '../../../feed/api/index.ts';
import { SINK_KIND } from '../../../feed/apply/index.ts';
import { ask, type MirrorClient } from '../mirror/store.ts';

/** Throws `FailureException`. */
export async function settingItems(
  client: MirrorClient,
  definitions: readonly FoundDefinition[],
): Promise<MirrorItem[]> {
  const { ageMs, revisions } = await ask(client, { kind: 'retention' });
  return [{ kind: 'retention', rule: { ageMs, revisions } }, ...definitions.map(itemOf)];
}

/** A sink is copied paused and without its cursor, which means nothing in the other region. */
function itemOf(found: FoundDefinition): MirrorItem {
  const { id, body } = found;
  if (id.kind !== SINK_KIND) return { kind: 'definition', id, body };
  const { settings, owner } = decodeSink(found);
  const paused: Sink = { mode: 'restored', cursor: cursorAfter(revision(0)), settings, owner };
  return { kind: 'definition', id, body: encodeSink(paused) };
}
