/**
 * Warns on a primary about standbys that cannot copy it. What the primary knows about one standby
 * is called a contact.
 */
import type { MirrorState } from '@kvstore/state-machine';
import { contactsOf, levelWarning, type NamedContact } from '../../../feed/api/index.ts';
import { type MirrorClient, sharedDefinitions } from '../mirror/store.ts';

/** The warnings for the mirror status. Only a primary has any. Throws `FailureException`. */
export async function standbyWarnings(
  client: MirrorClient,
  { role, lineage }: MirrorState,
): Promise<string[]> {
  if (role !== 'primary') return [];
  const contacts = await contactsOf(client, lineage);
  const hasOlderStandby = contacts.some(({ level }) => level < client.featureLevel);
  const definitions = hasOlderStandby ? await sharedDefinitions(client) : [];
  // A standby gets only the first warning that applies: it has writes that this store has lost, its
  // feature level is too low, or it has stopped asking for changes.
  return contacts.flatMap(
    (contact) =>
      rollbackWarning(contact) ??
      levelWarning(contact, definitions) ??
      contact.silenceWarning ??
      [],
  );
}

function rollbackWarning({ name, provedRollback }: NamedContact): string | undefined {
  if (!provedRollback) return undefined;
  return `The standby ${name} has writes that this store has lost, for example after a start from an older copy of its disk. See \`kvstore mirror status\` there, and \`kvstore sink list\` here.`;
}
