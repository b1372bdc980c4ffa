/** Warnings from a source about standbys that cannot copy it. */
import { isFailure } from '@kvstore/contract';
import { type FoundDefinition, MIRRORS_LEVEL } from '@kvstore/state-machine';
import { DEFINITION_KINDS } from '../../../apply.ts';
import { silentStandbyText } from '../../../sinks/worker/standby-contact.ts';
import { ask, caught, type MirrorClient, sharedDefinitions } from '../mirror/store.ts';
import { type Contact, holdsByName } from './hold.ts';
import { phaseOf } from './settings.ts';

/** The warnings for the status of a primary. Throws `FailureException`. */
export async function standbyWarnings(client: MirrorClient, lineage: number): Promise<string[]> {
  const contacts = await contactsOf(client, lineage);
  const hasOlderStandby = contacts.some(({ level }) => level < client.featureLevel);
  const definitions = hasOlderStandby ? await sharedDefinitions(client) : [];
  return contacts.flatMap(
    (contact) =>
      rollbackWarning(contact) ?? levelWarning(contact, definitions) ?? contact.silence ?? [],
  );
}

/**
 * Returns a warning for each standby that this definition stops from copying, or none if the
 * standbys cannot be read.
 */
export async function warningsOfDefinition(
  client: MirrorClient,
  definition: FoundDefinition,
): Promise<string[]> {
  if (levelOf(definition) <= MIRRORS_LEVEL) return [];
  const contacts = await caught(async () => {
    const { lineage } = await ask(client, { kind: 'mirror' });
    return contactsOf(client, lineage);
  });
  if (isFailure(contacts)) return [];
  return contacts.flatMap((contact) => levelWarning(contact, [definition]) ?? []);
}

interface NamedContact extends Contact {
  /** The name of the standby's sink. */
  readonly name: string;
  readonly silence: string | undefined;
}

async function contactsOf(client: MirrorClient, lineage: number): Promise<NamedContact[]> {
  const holds = [...(await holdsByName(client))];
  return holds.flatMap(([name, hold]) =>
    hold.contact?.lineage === lineage
      ? { ...hold.contact, name, silence: silentStandbyText(name, hold, client.logTimeMs) }
      : [],
  );
}

function rollbackWarning({ name, provedRollback }: NamedContact): string | undefined {
  if (!provedRollback) return undefined;
  return `The standby ${name} has writes that this store has lost, for example after a start from an older copy of its disk. See \`kvstore mirror status\` there, and \`kvstore sink list\` here.`;
}

function levelWarning(
  { name, level }: NamedContact,
  definitions: readonly FoundDefinition[],
): string | undefined {
  const unknown = definitions.find((each) => phaseOf(each) !== 'failed' && levelOf(each) > level);
  if (unknown === undefined) return undefined;
  const { id } = unknown;
  const what = `${DEFINITION_KINDS.of(id.kind).describe(id)} in the namespace ${id.namespace}`;
  return `The standby ${name} stops copying: it has feature level ${level}, and ${what} needs ${levelOf(unknown)}. Upgrade the standby, or remove that definition.`;
}

function levelOf({ id, body }: FoundDefinition): number {
  return DEFINITION_KINDS.of(id.kind).level(body);
}
