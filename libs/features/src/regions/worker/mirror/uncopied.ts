/**
 * Finds the writes and settings of a former primary that are missing from the other region. All
 * functions throw `FailureException`.
 */
import type { MirrorReadResponse } from '@kvstore/api';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import { requireStoreId } from '@kvstore/service';
import { decodeMirrorItems, FEATURE_LEVEL, type MirrorItem } from '@kvstore/state-machine';
import { DEFINITION_KINDS } from '../../../apply.ts';
import { isForeignFingerprint } from '../source/fingerprint.ts';
import { settingItems } from '../source/settings.ts';
import type { Peer } from './peer.ts';
import type { Status } from './status.ts';
import { ask, type MirrorClient, refuse, sharedDefinitions, TIMEOUT_MS } from './store.ts';
import { isSuccessor } from './succession.ts';

/** A setting's display name, and its content as text for comparison. */
export type Setting = readonly [name: string, content: string];

/** Returns the last revision of this store that the other region has, or undefined if that is unknown. */
export async function lastRevisionCopiedBy(
  client: MirrorClient,
  other: Status,
): Promise<number | undefined> {
  const { result, revision } = orThrow(
    await client.query({ kind: 'mirror' }, LINEARIZABLE, TIMEOUT_MS),
  );
  // `cursor` is the revision up to which the other region has copied its source, and `known_peer`
  // is what it last learned about this store.
  //
  // `isSuccessor` checks that the cursor counts this store's revisions: the other region must have
  // followed this store until its own promotion, and this store must not have started over since.
  const { cursor = 0, known_peer: known } = other;
  if (!isSuccessor(other, { cluster: requireStoreId(client), lineage: result.lineage }))
    return undefined;
  // This store has lost writes if the cursor is beyond its revision, or if the fingerprint of the
  // copied history does not match this store's history. The store may then have reused revisions,
  // so the cursor proves nothing.
  const hasLostWrites =
    cursor > revision || (await isForeignFingerprint(client, known?.fingerprint ?? '', revision));
  return hasLostWrites ? undefined : cursor;
}

/**
 * Returns a sentence for each user, role and definition that differs between the regions. Settings
 * have no revisions, so it is unknown which region changed them. `readRules` lists the settings in
 * a document of access rules.
 */
export async function differingSettings(
  client: MirrorClient,
  peer: Peer,
  readRules: (document: Uint8Array) => readonly Setting[],
  timeoutMs: number,
): Promise<string[]> {
  // Ask for a page as a standby that does not follow the peer yet. Any number in `acknowledged`
  // marks such a request as a dry run, which the peer answers with its settings and access rules.
  const fields = { mirror: requireStoreId(client), acknowledged: 0, level: FEATURE_LEVEL };
  const { settings, rules = '' } = orThrow(
    await peer.call<Partial<MirrorReadResponse>>('GET', '/mirror/page', fields, timeoutMs),
  );
  if (settings === undefined)
    refuse('The other region needs an upgrade before settings can be compared.');
  const theirs = new Map([
    ...readRules(Buffer.from(rules, 'base64')),
    ...decodeMirrorItems(Buffer.from(settings, 'base64')).map(settingOf),
  ]);
  const ours = new Map([
    ...readRules((await ask(client, { kind: 'access' })).document),
    ...(await settingItems(client, await sharedDefinitions(client))).map(settingOf),
  ]);
  return [...new Set([...ours.keys(), ...theirs.keys()])].flatMap((name) => {
    if (!theirs.has(name)) return `The ${name} exists only here.`;
    if (!ours.has(name)) return `The ${name} exists only in the other region.`;
    return ours.get(name) === theirs.get(name) ? [] : `The ${name} differs in the other region.`;
  });
}

/** Converts an item of the settings, which is either a definition or the retention rule. */
function settingOf(item: MirrorItem): Setting {
  if (item.kind !== 'definition') return ['history retention rule', JSON.stringify(item)];
  const name = DEFINITION_KINDS.describe(item.id).replace(/^the /, '');
  const content = Buffer.from(item.body ?? []).toString('base64');
  return [name, content];
}
