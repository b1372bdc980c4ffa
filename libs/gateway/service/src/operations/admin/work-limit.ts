/**
 * `WorkLimitGet` and `WorkLimitSet`. The work limit bounds the bytes needed to apply one atomic
 * change. Replies also report the highest limit that is safe for the member with the least memory.
 *
 * A request sets either an explicit limit, or an automatic one, which is derived from that safe
 * limit. An explicit limit above the safe one is accepted with a warning.
 */
import type { Draft, WorkLimit as Shown } from '@kvstore/api';
import { automaticLimitBytes, type WorkLimitView, workLimitView } from '@kvstore/cluster-client';
import { conditionFailed, failure, isFailure, orThrow } from '@kvstore/contract';
import { WORK_LIMIT_MAX, WORK_LIMIT_MIN, type WorkLimit } from '@kvstore/state-machine';
import { sizeText } from '@kvstore/std';
import { DEFAULT_NAMESPACE } from '../../kv/kv-input.ts';
import { refuseField } from '../fields.ts';
import type { Handlers } from '../operation.ts';
import { TimeLeft } from '../time-left.ts';

const NO_STORAGE = failure(
  'UNAVAILABLE',
  'No storage has reported its memory. Try again when `kvstore status` shows a healthy member.',
);
const NO_LIMIT = conditionFailed(
  'upgrade-pending',
  'The store has no work limit until all its processes are upgraded. `kvstore status` lists the outdated processes.',
);

export const workLimitHandlers = {
  WorkLimitGet: async (_request, { kv, timeoutMs }) => {
    const view = workLimitView(orThrow(await kv.status(timeoutMs)));
    if (view === undefined) return NO_STORAGE;
    return view.limit === undefined ? NO_LIMIT : { limit: toReply(view.limit, view) };
  },

  WorkLimitSet: async ({ bytes, automatic }, { kv, principal, timeoutMs }) => {
    const hasBothOrNeither = automatic === (bytes !== undefined);
    if (hasBothOrNeither) refuseField('bytes', 'or automatic is required, but not both');
    if (bytes !== undefined && (bytes < WORK_LIMIT_MIN || bytes > WORK_LIMIT_MAX)) {
      refuseField(
        'bytes',
        `is ${bytes}: use ${sizeText(WORK_LIMIT_MIN)} to ${sizeText(WORK_LIMIT_MAX)}`,
      );
    }
    const time = new TimeLeft(timeoutMs);
    // Leave half of the timeout for the write. `view` is undefined if no storage has reported its
    // memory, in which case only an explicit limit can be set.
    const view = workLimitView(orThrow(await kv.status(Math.ceil(timeoutMs / 2))));
    const chosenBytes = bytes ?? (view && automaticLimitBytes(view));
    if (chosenBytes === undefined) return NO_STORAGE;
    const command = {
      kind: 'set-work-limit',
      namespace: DEFAULT_NAMESPACE,
      principal,
      idempotencyKey: undefined,
      limit: { bytes: chosenBytes, isAutomatic: automatic },
      // Replace the limit even if an operator has set it.
      ifAutomatic: false,
    } as const;
    const outcome = await kv.write(command, Math.max(time.ms, 1));
    return isFailure(outcome) ? outcome : { limit: toReply(outcome, view) };
  },
} satisfies Partial<Handlers>;

function toReply({ bytes, isAutomatic }: WorkLimit, view: WorkLimitView | undefined): Draft<Shown> {
  if (view === undefined) return { bytes, automatic: isAutomatic, warning: NO_STORAGE.detail };
  return {
    bytes,
    automatic: isAutomatic,
    safe_bytes: view.safeBytes,
    smallest_member: view.smallestMember,
    memory_bytes: view.memoryBytes,
    warning: warningOf(bytes, view),
  };
}

function warningOf(bytes: number, view: WorkLimitView): string | undefined {
  const { safeBytes, smallestMember, memoryBytes, silentMembers } = view;
  if (bytes > safeBytes) {
    return `One write can kill ${smallestMember}: its ${sizeText(memoryBytes)} of memory allow a limit of ${sizeText(safeBytes)}. Give it more memory, or lower the limit.`;
  }
  if (silentMembers.length === 0) return undefined;
  return `These members did not report their memory, and may have less: ${silentMembers.join(', ')}.`;
}
