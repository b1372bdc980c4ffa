/** Answers whether a node may be stopped now. `checkStop` has the rules. */
import { setTimeout as pause } from 'node:timers/promises';
import { checkStop, failure, FailureException, isFailure } from '@kvstore/contract';
import { clusterStatus } from '../../status/cluster-status.ts';
import { membersDocument } from '../../status/members-document.ts';
import type { Handler } from '../operation.ts';

/** A member that takes longer to answer cannot be relied on. */
const ANSWER_MS_MAX = 2_000;
const LEADER_MS_MAX = 5_000;

export const canStop: Handler<'MemberCanStop'> = async ({ node }, { kv, identity, timeoutMs }) => {
  // Each step gets a fraction of the request's timeout, so that all steps fit within it. After the
  // list of members is read, `checkStop` may fetch the status several times, with pauses in
  // between.
  const timeoutFraction = (divisor: number, msMax: number): number =>
    Math.min(Math.ceil(timeoutMs / divisor), msMax);
  // `afterNewEntry` appends a no-op entry first, so that the members of an idle cluster must show
  // that they can make progress.
  const [list, backups] = await Promise.all([
    kv.members({ kind: 'list', afterNewEntry: true }, timeoutFraction(3, LEADER_MS_MAX)),
    identity.backups?.(),
  ]);
  // A missing leader does not fail the request: without a list, `checkStop` answers that no node
  // can be stopped safely.
  if (isFailure(list) && list.code !== 'NO_LEADER') return list;
  const verdict = await checkStop(node, {
    list: isFailure(list) ? undefined : membersDocument(list, undefined),
    async status() {
      const nodes = await kv.status(timeoutFraction(6, ANSWER_MS_MAX));
      if (isFailure(nodes)) throw new FailureException(nodes);
      const nodeToStop = nodes.find((each) => each.node === node);
      const ownWarnings = [nodeToStop?.consensus, nodeToStop?.storage].flatMap(
        (part) => part?.warnings ?? [],
      );
      return { ...clusterStatus(identity, nodes, kv), backups, ownWarnings };
    },
    pause: (ms) => pause(timeoutFraction(8, ms)),
  });
  const notMemberDetail = `${node} is not a member of this cluster. \`kvstore member list\` shows the names.`;
  return verdict ?? failure('INVALID_ARGUMENT', notMemberDetail);
};
