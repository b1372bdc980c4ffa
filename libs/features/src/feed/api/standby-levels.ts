/**
 * Warnings about definitions that need a higher feature level than a standby has.
 *
 * Each standby has a hold in this store: a sink that retains the history it has yet to copy. The
 * hold's contact records the standby's state at its last request, including its feature level.
 */
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { FailureException, orThrow } from '@kvstore/contract';
import { type FoundDefinition, LEVEL_FLOOR } from '@kvstore/state-machine';
import { DEFINITION_KINDS } from '../../apply.ts';
import { contactsOf, type HoldClient, type NamedContact, TIMEOUT_MS } from './holds.ts';

/**
 * A standby stops copying when it meets a definition above its feature level. Returns a warning for
 * each standby that `definition` would stop. Returns none if the standbys' levels cannot be read.
 */
export async function warningsOfDefinition(
  client: HoldClient,
  definition: FoundDefinition,
): Promise<string[]> {
  if (levelOf(definition) <= LEVEL_FLOOR) return [];
  try {
    const { result } = orThrow(await client.query({ kind: 'mirror' }, LINEARIZABLE, TIMEOUT_MS));
    const contacts = await contactsOf(client, result.lineage);
    return contacts.flatMap((contact) => levelWarning(contact, [definition]) ?? []);
  } catch (error) {
    if (error instanceof FailureException) return [];
    throw error;
  }
}

/**
 * Returns a warning if one of `definitions` needs a higher feature level than a standby has, or
 * if that standby is below the floor.
 */
export function levelWarning(
  { name, level }: NamedContact,
  definitions: readonly FoundDefinition[],
): string | undefined {
  if (level < LEVEL_FLOOR) {
    return `The standby ${name} stops copying: it has feature level ${level}, and this store serves mirrors from level ${LEVEL_FLOOR} on. Upgrade the standby.`;
  }
  // A definition whose build has failed is never sent to a standby, so it cannot stop one.
  const unsupported = definitions.find(
    (each) => phaseOf(each) !== 'failed' && levelOf(each) > level,
  );
  if (unsupported === undefined) return undefined;
  const { id } = unsupported;
  const what = `${DEFINITION_KINDS.byName(id.kind).describe(id)} in the namespace ${id.namespace}`;
  return `The standby ${name} stops copying: it has feature level ${level}, and ${what} needs ${levelOf(unsupported)}. Upgrade the standby, or remove that definition.`;
}

export function phaseOf({ id, state }: FoundDefinition): 'building' | 'ready' | 'failed' {
  return DEFINITION_KINDS.byName(id.kind).mirror.phase?.(state) ?? 'ready';
}

function levelOf({ id, body }: FoundDefinition): number {
  return DEFINITION_KINDS.byName(id.kind).requiredLevel(body);
}
