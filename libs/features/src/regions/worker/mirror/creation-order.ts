/**
 * Below `KEPT_CREATION_LEVEL`, the keys of a full copy get a new `create_revision`, in the order of
 * their names. The mirror warns of that if an index depends on the order.
 */
import { KEPT_CREATION_LEVEL } from '@kvstore/state-machine';
import { DEFINITION_KINDS } from '../../../apply.ts';
import { type MirrorClient, sharedDefinitions } from './store.ts';

/** `level` is the mirror's feature level when it copies. Throws `FailureException`. */
export async function lostOrderWarnings(client: MirrorClient, level: number): Promise<string[]> {
  if (level >= KEPT_CREATION_LEVEL) return [];
  const [first, ...others] = (await sharedDefinitions(client)).filter(({ id, body }) =>
    DEFINITION_KINDS.byName(id.kind).restore.ordersByCreation?.(body, new Uint8Array(0)),
  );
  if (first === undefined) return [];
  const more = others.length > 0 ? ` and ${others.length} more` : '';
  return [
    `At feature level ${level}, a full copy loses the order of creation, so ${DEFINITION_KINDS.describe(first.id)}${more} will list the keys of that copy by name. Once this mirror has level ${KEPT_CREATION_LEVEL}, \`kvstore mirror follow --discard\` copies them again in their order.`,
  ];
}
