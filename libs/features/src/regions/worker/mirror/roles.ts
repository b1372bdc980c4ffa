/**
 * Changes the role of a store. A primary accepts writes, and a demoted store refuses them. A
 * standby or an edge is a mirror: it follows another store, which is its source. The peer is the
 * other store that this one is configured to contact.
 *
 * Revisions are divided into generations of `REVISIONS_APART` (2^44) each. A mirror numbers its own
 * revisions from a higher generation than its source, so that the two stores never use the same
 * revision. Automatic failover can also move a primary to a later generation.
 *
 * Each exported function is safe to retry, and returns failures as values. The checks of `follow`
 * throw, and `follow` converts what they throw.
 */
import { randomInt } from 'node:crypto';
import type { MirrorReadResponse } from '@kvstore/api';
import { type KvCluster, LINEARIZABLE } from '@kvstore/cluster-client';
import { conditionFailed, failure, type Failure, isFailure, orThrow } from '@kvstore/contract';
import { failedAfterChange, requireStoreId } from '@kvstore/service';
import {
  type MirrorAction,
  type MirrorState,
  type Promotion,
  RejectCode,
} from '@kvstore/state-machine';
import { encodeUtf8, revision } from '@kvstore/std';
import { DEFINITION_KINDS } from '../../../apply.ts';
import { generationOf, REVISIONS_APART } from '../../apply/generations.ts';
import type { MirrorLink } from './link.ts';
import type { Peer } from './peer.ts';
import type { Status } from './status.ts';
import { catchFailure, type MirrorClient, ORIGIN, refuse, sharedDefinitions } from './store.ts';
import { lastRevisionCopiedBy } from './uncopied.ts';

type Client = Pick<KvCluster, 'query' | 'write'>;
type StateResult = Promise<MirrorState | Failure>;

export const ROLE_WAS_SET = 'The role of this store was set';

export interface FollowOptions {
  /** Allows this store's keys to be replaced, even if that loses writes that the source does not have. */
  readonly discards: boolean;
  /**
   * Whether this gateway's configuration requires credentials, even when the store has no users.
   * The standby of a protected source must be protected too, or it would serve the source's keys to
   * anyone.
   */
  readonly isProtected: boolean;
  readonly timeoutMs: number;
  /**
   * If set, the `historyId` (cluster and lineage) of the former source. The peer is followed only
   * if it has replaced that source as the primary.
   */
  readonly ifReplaces?: string;
  readonly signal?: AbortSignal;
}

export const COPY_INCOMPLETE = conditionFailed(
  'copy-incomplete',
  'Nothing was changed: its copy of the keys is incomplete. To accept the partial copy, promote with --force --incomplete.',
);

/**
 * Whether a mirror still lacks data, as it does while a full copy of the keys (`copy`) is in
 * progress. A standby is also incomplete if it has never caught up (`syncedAt` is 0), because
 * definitions such as unique indexes are copied only after it has caught up.
 */
export function isIncomplete({ role, copy, syncedAt }: MirrorState): boolean {
  return copy !== undefined || (role === 'standby' && syncedAt === 0);
}

export async function readMirrorState(
  client: Pick<KvCluster, 'query'>,
  timeoutMs: number,
  options = LINEARIZABLE,
): StateResult {
  const answer = await client.query({ kind: 'mirror' }, options, timeoutMs);
  return isFailure(answer) ? answer : answer.result;
}

/**
 * Makes the store refuse writes. `copied` is the last revision of this store that the new primary
 * has copied.
 */
export function demote(client: Client, timeoutMs: number, copied = 0): StateResult {
  return writeMirrorAction(client, { kind: 'demote', copied: revision(copied) }, timeoutMs);
}

/**
 * Promotes without contacting the source. If the source still accepts writes, the result is two
 * primaries.
 */
export async function promote(client: Client, how: Promotion, timeoutMs: number): StateResult {
  const state = await readMirrorState(client, timeoutMs);
  if (isFailure(state)) return state;
  // To accept an incomplete copy, the caller must ask for a promotion of the kind 'incomplete'.
  if (how.kind === 'forced' && state.role === 'standby' && isIncomplete(state))
    return COPY_INCOMPLETE;
  return writeMirrorAction(client, { kind: 'promote', how }, timeoutMs);
}

/** Moves a primary to a later generation. */
export function advanceGeneration(
  client: Client,
  generation: number,
  timeoutMs: number,
): StateResult {
  // `base` becomes the oldest readable revision, so the + 1 makes the generation's first revision
  // unreadable. That protects `kvstore mirror export`, which saves the writes that the peer lacks.
  // If the last common revision is unknown, the export starts at the generation's first revision.
  // The export must then fail, because it would silently miss the keys written in earlier
  // generations.
  const base = revision(generation * REVISIONS_APART + 1);
  return writeMirrorAction(client, { kind: 'advance', base }, timeoutMs);
}

/**
 * Makes the store a mirror of its peer: an edge if `link.edge` is set, and otherwise a standby.
 * Checks that the peer may be followed, decides whether this store's data may be discarded, and
 * then writes the new role. The copy itself is the work of a `Follower`.
 */
export function follow(
  client: MirrorClient,
  link: MirrorLink,
  options: FollowOptions,
): StateResult {
  const { peer, edge } = link;
  const { timeoutMs } = options;
  return catchFailure(async () => {
    const ownId = requireStoreId(client);
    // Ask the peer who it is. Without the field `source`, a page request returns no keys, and only
    // identifies the peer.
    const fields = { mirror: ownId, only_namespace: edge?.namespace, prefix: edge?.prefix };
    const sourceInfo = orThrow(
      await peer.call<Partial<MirrorReadResponse>>(
        'GET',
        '/mirror/page',
        fields,
        timeoutMs,
        options.signal,
      ),
    );
    const { source = '', lineage: sourceLineage = 0 } = sourceInfo;
    expectFollowable(sourceInfo, link, options);
    const { result: state, revision: ownRevision } = orThrow(
      await client.query({ kind: 'mirror' }, LINEARIZABLE, timeoutMs),
    );
    const role = edge === undefined ? 'standby' : 'edge';
    const isAlreadyFollowing =
      state.role === role && state.source === source && state.sourceLineage === sourceLineage;
    if (isAlreadyFollowing && !options.discards) return state;
    if (role === 'standby' && state.role === 'primary' && !options.discards)
      await expectNoDefinitions(client);
    // Discarding needs no permission if the peer has all of this store's writes, as nothing is
    // lost.
    const discards =
      options.discards || (await isDemotedAndFullyCopied(client, peer, state, timeoutMs));
    const base = baseRevisionOfMirror(role, Math.max(sourceInfo.revision ?? 0, ownRevision));
    const range = { namespace: edge?.namespace ?? '', prefix: encodeUtf8(edge?.prefix ?? '') };
    const action = {
      kind: 'follow',
      role,
      source,
      sourceLineage,
      ...range,
      base,
      discards,
    } as const;
    const reply = await writeMirrorAction(client, action, timeoutMs);
    // Unless `discards` is set, the state machine refuses to replace the store's keys.
    if (!isFailure(reply) || reply.extra?.['reason'] !== 'not-empty') return reply;
    return { ...reply, detail: `${reply.detail} ${notEmptyRemedyOf(state)}` };
  });
}

/** Throws if the peer's description of itself rules it out as a source. */
function expectFollowable(
  sourceInfo: Partial<MirrorReadResponse>,
  { edge }: MirrorLink,
  options: FollowOptions,
): void {
  // A store identifies itself by the first 13 hex digits of its cluster id.
  const { source: peerId = '' } = sourceInfo;
  if (!/^[\da-f]{13}$/.test(peerId))
    refuse('wrong-peer', 'The peer does not appear to be a KVStore.');
  if (options.ifReplaces !== undefined && options.ifReplaces !== sourceInfo.predecessor) {
    refuse('wrong-peer', 'The peer has not replaced the source.');
  }
  if (edge === undefined && sourceInfo.needs_protection === true && !options.isProtected) {
    refuse(
      'not-configured',
      'The source requires credentials that are not replicated, so this store would serve its keys to anyone. Set auth_token_file or tls.client_auth here, too.',
    );
  }
}

/**
 * Returns the revision from which a new mirror's own revisions continue. A standby starts at the
 * beginning of the generation after that of `highestRevision`, and an edge in its upper half.
 */
function baseRevisionOfMirror(role: 'standby' | 'edge', highestRevision: number) {
  const nextGenerationStart = (generationOf(highestRevision) + 1) * REVISIONS_APART;
  if (role === 'standby') return revision(nextGenerationStart);
  // An edge must not share revisions with a standby or with another edge. So the generation is
  // divided into 2^10 slots of 2^34 revisions, and the edge takes one of the upper 512 at random.
  const slot = randomInt(2 ** 9, 2 ** 10);
  return revision(nextGenerationStart + slot * 2 ** 34);
}

export function peerStatus(peer: Peer, timeoutMs: number, signal?: AbortSignal) {
  return peer.call<Status>('GET', '/admin/mirror', {}, timeoutMs, signal);
}

/** Writes `action` to the log, and returns the resulting mirror state. */
export async function writeMirrorAction(
  client: Client,
  action: MirrorAction,
  timeoutMs: number,
): StateResult {
  const reply = await client.write({ kind: 'mirror-control', ...ORIGIN, action }, timeoutMs);
  if (isFailure(reply)) return reply;
  if (reply.outcome.kind !== 'rejected') {
    const state = await readMirrorState(client, timeoutMs);
    return isFailure(state) ? failedAfterChange(ROLE_WAS_SET, state) : state;
  }
  const { code, detail } = reply.outcome;
  const isTransient = code === RejectCode.featureLevel || code === RejectCode.accessChanged;
  const message = `Nothing was changed: ${detail}.`;
  if (isTransient) return failure('UNAVAILABLE', message);
  // Apply refuses to follow for two causes only: a base that is too low, or existing keys.
  const hasKeys = action.kind === 'follow' && action.base > reply.outcome.revision;
  return conditionFailed(hasKeys ? 'not-empty' : 'wrong-role', message);
}

/**
 * Throws if the store has definitions of the kinds that mirrors copy, because a standby replaces
 * them with those of its source.
 */
async function expectNoDefinitions(client: MirrorClient): Promise<void> {
  const [first, ...others] = await sharedDefinitions(client);
  if (first === undefined) return;
  const more = others.length > 0 ? `, and ${others.length} more` : '';
  refuse(
    'not-empty',
    `Nothing was changed: the store is not empty. It has ${DEFINITION_KINDS.describe(first.id)}${more}. To replace its definitions with those of the source, follow with --discard.`,
  );
}

/** Whether this store is demoted and the peer has all of its writes. */
async function isDemotedAndFullyCopied(
  client: MirrorClient,
  peer: Peer,
  state: MirrorState,
  timeoutMs: number,
) {
  if (state.role !== 'demoted') return false;
  const statusOfPeer = orThrow(await peerStatus(peer, timeoutMs));
  // `changedRevision` is this store's revision at its demotion.
  const copiedRevision = await lastRevisionCopiedBy(client, statusOfPeer);
  return copiedRevision !== undefined && copiedRevision >= state.changedRevision;
}

function notEmptyRemedyOf({ role }: MirrorState): string {
  if (role === 'primary') return 'To replace its keys, demote it, and follow with --discard.';
  return role === 'demoted'
    ? 'The peer may not have all of this store’s writes. Save them with `kvstore mirror export`, and follow with --discard.'
    : 'This store has the keys of another source. To replace them, follow with --discard.';
}
