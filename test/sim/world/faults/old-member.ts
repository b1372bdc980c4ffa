/**
 * What is left of the cluster from which this one was recovered: a member with the name and the term
 * of a present one. Its consensus confirms every leader, and its storage claims to have applied
 * everything, and has no key. Only the tag of the cluster tells its answers apart.
 */
import {
  AnswerKind,
  claimedKind,
  ConsensusOperation,
  EARLY_READ,
  EARLY_READ_REPLY,
  FrameCodec,
  FrameKind,
  type Lanes,
  ReadStatus,
  SenderRole,
  StorageOperation,
  Subjects,
  TERM_QUERY,
  TERM_REPLY,
} from '@kvstore/contract';
import { logIndex, type NodeId, revision, term } from '@kvstore/std';
import { IDENTITY } from '../identity.ts';
import { type FaultAtlas, FaultClass } from './fault-atlas.ts';

const OLD_CLUSTER_TAG = 1;
const FAR_AHEAD = 2 ** 40;

export function startOldMember(name: NodeId, { data }: Lanes, atlas: FaultAtlas): void {
  const subjects = new Subjects(IDENTITY.cluster, IDENTITY.group);
  const codecOf = (role: SenderRole): FrameCodec =>
    new FrameCodec({ ...IDENTITY, sender: { role, name, incarnation: FAR_AHEAD } });
  const [consensus, storage] = [codecOf(SenderRole.consensus), codecOf(SenderRole.storage)];
  data.subscribe(subjects.consensus(name, ConsensusOperation.readIndex), ({ payload, respond }) => {
    const query =
      claimedKind(payload) === FrameKind.termQuery && consensus.unwrap(payload, TERM_QUERY);
    if (!query) return;
    atlas.count(FaultClass.oldMemberAnswered);
    const reply = { clusterTag: OLD_CLUSTER_TAG, term: query.term, unconfirmed: undefined };
    respond(consensus.wrap(TERM_REPLY, query.term, reply));
  });
  data.subscribe(subjects.storage(name, StorageOperation.read), ({ payload, respond }) => {
    const read =
      claimedKind(payload) === FrameKind.earlyRead && storage.unwrap(payload, EARLY_READ);
    if (!read) return;
    const body = {
      status: ReadStatus.served,
      revision: revision(0),
      answers: read.body.reads.map(() => ({ kind: AnswerKind.notFound, bytes: new Uint8Array(0) })),
      clusterTag: OLD_CLUSTER_TAG,
      applied: logIndex(FAR_AHEAD),
    };
    respond(storage.wrap(EARLY_READ_REPLY, term(0), { accessRevision: 0, body }));
  });
}
