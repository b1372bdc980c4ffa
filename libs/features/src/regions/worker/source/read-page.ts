/**
 * Serves `MirrorRead`, by which a mirror pulls pages from its source, which is this store. A mirror
 * is a standby, which copies everything, or an edge, which copies one prefix. The caller checks
 * permissions.
 *
 * A mirror that follows no store yet gets only a handshake, without keys. Every other request has a
 * position: the revision that the mirror has reached, and a `place`. During a full copy, `place`
 * says where the copy continues. Otherwise it is empty.
 *
 * Pages carry a fingerprint, which identifies this store's history up to a revision. The mirror
 * sends it back in later requests. A mismatch reveals a rollback: this store has lost writes.
 *
 * `turn` rises with each of this store's role changes. A demoted store is a former primary, and its
 * `changedRevision` is the revision of the demotion.
 *
 * Invariants
 *   1. The store must be the source that the mirror expects, both before and after a page is read.
 *      A restore changes the lineage and fails that check, so no mirror copies its deletions.
 *   2. Access rules come before the keys that were written under them. Outside a handshake,
 *      definitions come only with a page that reaches the current revision, so they never apply to
 *      much older keys.
 *   3. A demoted store never reports to an edge that the edge is up to date. To a standby, it does
 *      not report a complete copy (`drained`) while an index is being built.
 */
import { createHash } from 'node:crypto';
import type { Draft, MirrorReadResponse, RequestOf } from '@kvstore/api';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { conditionFailed, FailureException, orThrow } from '@kvstore/contract';
import { requireStoreId } from '@kvstore/service';
import { type FoundDefinition, type MirrorState, LEVEL_FLOOR } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { phaseOf, type Sink } from '../../../feed/api/index.ts';
import { DEFINITION_KINDS } from '../../../apply.ts';
import { historyId, readKnownPeer } from '../mirror/known-peer.ts';
import { partsOf } from '../mirror/parts.ts';
import { parsePosition, positionText, NEW_COPY_POSITION } from '../mirror/position.ts';
import { ask, type MirrorClient, refuse, sharedDefinitions, TIMEOUT_MS } from '../mirror/store.ts';
import { fingerprintAt, isForeignFingerprint } from './fingerprint.ts';
import { holdHistoryAfter } from './hold.ts';
import { PageReader, type Range } from './page-reader.ts';
import type { PageReservation } from './page-room.ts';
import { recordRollback } from './rollback.ts';
import { settingItems } from './settings.ts';

type Request = RequestOf<'MirrorRead'>;
type Page = Draft<MirrorReadResponse>;

const DEMOTED_MESSAGE =
  'The source was demoted, so newer writes are in another region. List the gateways of both regions in follow.';
const START_OVER_REMEDY =
  'The mirror keeps its keys. At a standby, `kvstore mirror promote --force` serves them. `kvstore mirror follow --discard` at the mirror deletes them, and copies this source.';

/**
 * Answers one request of a mirror. The steps:
 *   1. Check that this store is the expected source, and was not rolled back. A handshake is
 *      answered between these two checks.
 *   2. For a standby, update the hold: the sink that retains history for it.
 *   3. Read the page.
 *   4. Check the source again. For a standby, add the settings and access rules that have changed.
 *
 * `owner` becomes the owner of the hold, and `room` reserves memory for the page. Throws
 * `FailureException`.
 */
export async function readPage(
  client: MirrorClient,
  request: Request,
  range: Range,
  owner: Sink['owner'],
  room: PageReservation,
): Promise<Page> {
  const { result: state, revision: currentRevision } = orThrow(
    await client.query({ kind: 'mirror' }, LINEARIZABLE, TIMEOUT_MS),
  );
  const sourceFields = {
    source: requireStoreId(client),
    lineage: state.lineage,
    turn: state.turn,
    revision: currentRevision,
  };
  checkIsExpectedSource(sourceFields.source, state, request);
  // A standby copies all namespaces, and so names none. An edge names one.
  const isStandby = range.namespace === '';
  // A mirror that does not follow any store yet leaves `source` empty.
  if (request.source === '')
    return { ...sourceFields, ...(await handshakeReply(client, request, state, isStandby)) };
  if (request.level < LEVEL_FLOOR) {
    refuse(
      'upgrade-pending',
      `The mirror has feature level ${request.level}, and the source serves mirrors from level ${LEVEL_FLOOR} on: upgrade the mirror.`,
    );
  }
  // If the mirror is a standby, these details are stored in its hold.
  const contact = { lineage: state.lineage, level: request.level };
  const standby = { cluster: request.mirror, owner, contact };
  // An edge needs only the permission to read its keys, which does not include their authors.
  const reader = new PageReader(client, range, room, { sendsAuthors: isStandby });
  const startsCopy = request.position === NEW_COPY_POSITION;
  const from = startsCopy
    ? reader.beginCopy(await revisionForNewCopy(client, state, currentRevision))
    : parsePosition(request.position);
  const rollbackProof = await proofOfRollback(client, request, from.revision, currentRevision);
  if (rollbackProof !== undefined) {
    // Recording a rollback pauses this store's sinks, so it is done only for a standby. An edge
    // needs only read permission, and that must not be enough to pause sinks.
    const extra = isStandby
      ? { common_revision: await recordRollback(client, standby, currentRevision) }
      : {};
    throw new FailureException(
      conditionFailed('rolled-back', `${rollbackProof} ${START_OVER_REMEDY}`, { extra }),
    );
  }
  const isDemoted = state.role === 'demoted';
  // An edge cannot get up to date from a demoted store, because newer writes are in the other
  // region. The edge may read up to the demotion, and is then refused.
  const isEdgeOfDemoted = isDemoted && !isStandby;
  if (isEdgeOfDemoted && !isInFullCopy(from) && from.revision >= state.changedRevision)
    refuse('wrong-role', DEMOTED_MESSAGE);
  // History after this revision is retained for a standby. A standby acknowledges its progress only
  // periodically, so the revision is undefined for the requests in between.
  const revisionToHold = startsCopy ? from.revision : (request.acknowledged ?? undefined);
  if (isStandby && revisionToHold !== undefined) {
    await holdHistoryAfter(client, standby, Math.min(revisionToHold, currentRevision) as Revision);
  }
  // `read` collects the page's items in `reader.parts`, and returns the position after them.
  const next = await reader.read(from, currentRevision);
  // An edge of a demoted store always gets `more`, so that it never considers itself up to date
  // (invariant 3).
  const more = isEdgeOfDemoted || isInFullCopy(next) || next.revision < currentRevision;
  // Once the standby has caught up, check the settings (the retention rule and the definitions) for
  // changes. A primary checks only when it updates the hold. A demoted store checks on every
  // request, because `drained` below depends on it.
  const checksSettings = isStandby && !more && (isDemoted || revisionToHold !== undefined);
  const definitions = checksSettings ? await sharedDefinitions(client) : [];
  // A standby builds an index without checking the keys against it. So send an index only once its
  // build has succeeded here.
  const readyDefinitions = definitions.filter((each) => phaseOf(each) === 'ready');
  const isBuilding = definitions.some((each) => phaseOf(each) === 'building');
  const settings = checksSettings && (await settingsIfChanged(client, request, readyDefinitions));
  // A fingerprint begins with its revision.
  const hasFingerprint = request.fingerprint.startsWith(`${next.revision}.`);
  const fingerprint = hasFingerprint ? undefined : await fingerprintAt(client, next.revision);
  const stateAfterRead = await ask(client, { kind: 'mirror' });
  checkIsExpectedSource(requireStoreId(client), stateAfterRead, request);
  // `access` is the revision of the access rules. Send the rules only if the standby has another
  // revision.
  const accessRules =
    isStandby && stateAfterRead.access !== request.access && (await accessRulesOf(client));
  // The standby now has every write up to the demotion, and every definition.
  const isDrained = isDemoted && checksSettings && !isBuilding;
  return {
    ...sourceFields,
    ...settings,
    ...accessRules,
    next: positionText(next),
    more,
    fingerprint,
    parts: reader.parts.finish().map(base64),
    // The `turn` tells the standby which demotion is meant.
    drained: isDrained ? state.turn : 0,
  };
}

function isInFullCopy({ place }: { readonly place: string }): boolean {
  return place !== '';
}

/**
 * Answers a mirror that does not follow this store yet. The reply has no keys. A standby can set
 * `acknowledged` to any number to make a dry run. It then also gets this store's settings and
 * access rules, to compare them with its own.
 */
async function handshakeReply(
  client: MirrorClient,
  request: Request,
  state: MirrorState,
  isStandby: boolean,
): Promise<Page> {
  const isDryRun = isStandby && typeof request.acknowledged === 'number';
  const settings =
    isDryRun && (await settingsIfChanged(client, request, await sharedDefinitions(client)));
  const accessRules = isDryRun && (await accessRulesOf(client));
  const predecessor = await predecessorOf(client, state);
  return { ...settings, ...accessRules, predecessor, parts: [], next: '', more: false, drained: 0 };
}

/**
 * Describes how the request proves that this store has lost writes. Returns undefined if there is
 * no such proof.
 */
async function proofOfRollback(
  client: MirrorClient,
  { fingerprint }: Request,
  mirrorRevision: Revision,
  currentRevision: Revision,
): Promise<string | undefined> {
  if (mirrorRevision > currentRevision) {
    return `The source is at revision ${currentRevision}, and the mirror has ${mirrorRevision}: the source has lost writes.`;
  }
  if (!(await isForeignFingerprint(client, fingerprint, currentRevision))) return undefined;
  return 'The source has lost writes that the mirror has, for example by starting from an older copy of its disk.';
}

/**
 * Returns the revision at which a new copy is taken. A demoted store is copied as of its demotion,
 * if history reaches back that far. Keys that have expired since the demotion are then part of the
 * copy, and their expiries follow as changes. So the sinks of the next primary can still deliver
 * those expiries.
 */
async function revisionForNewCopy(
  client: MirrorClient,
  state: MirrorState,
  currentRevision: Revision,
): Promise<Revision> {
  if (state.role !== 'demoted') return currentRevision;
  const { oldest } = await ask(client, { kind: 'retention' });
  return state.changedRevision >= oldest ? state.changedRevision : currentRevision;
}

/** Identifies the store that was the primary before this one, if known. */
async function predecessorOf(
  client: MirrorClient,
  state: MirrorState,
): Promise<string | undefined> {
  if (state.role !== 'primary') return undefined;
  if (state.source !== '') return historyId(state.source, state.sourceLineage);
  const peer = await readKnownPeer(client, state);
  return peer && historyId(peer.cluster, peer.lineage);
}

async function accessRulesOf(client: MirrorClient): Promise<Page> {
  const { revision, document } = await ask(client, { kind: 'access' });
  // Revision 0 means that the store has no access rules.
  return revision === 0 ? {} : { access: revision, rules: base64(document) };
}

function checkIsExpectedSource(
  cluster: string,
  { role, lineage }: MirrorState,
  request: Request,
): void {
  if (request.mirror === cluster) {
    refuse('wrong-peer', 'A store cannot follow itself: give it the address of the other store.');
  }
  if (request.source !== '' && request.source !== cluster) {
    refuse(
      'wrong-peer',
      `The mirror follows the cluster ${request.source}, and this is ${cluster}: the source was set up again, or the address is wrong. ${START_OVER_REMEDY}`,
    );
  }
  if (role === 'standby' || role === 'edge') {
    refuse('wrong-role', `The source is itself a mirror (${role}): follow the primary.`);
  }
  if (request.source !== '' && request.lineage !== lineage) {
    refuse(
      'rolled-back',
      `The source was restored, or has followed another store. ${START_OVER_REMEDY}`,
    );
  }
}

/**
 * Returns the encoded settings with their digest, or no fields if the request's digest shows that
 * the standby has them already.
 */
async function settingsIfChanged(
  client: MirrorClient,
  request: Request,
  definitions: readonly FoundDefinition[],
): Promise<Page> {
  const unsupported = definitions.find(
    ({ id, body }) => DEFINITION_KINDS.byName(id.kind).requiredLevel(body) > request.level,
  );
  if (unsupported !== undefined) {
    refuse(
      'upgrade-pending',
      `The source has a definition of the kind ${unsupported.id.kind}, which needs feature level ${DEFINITION_KINDS.byName(unsupported.id.kind).requiredLevel(unsupported.body)}, and the standby has ${request.level}: upgrade the standby.`,
    );
  }
  const settings = Buffer.concat(partsOf(await settingItems(client, definitions)));
  const digest = createHash('sha256').update(settings).digest('base64url');
  return digest === request.digest ? {} : { digest, settings: base64(settings) };
}

function base64({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('base64');
}
