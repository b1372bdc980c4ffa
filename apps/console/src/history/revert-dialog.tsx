/**
 * Shows what a revert of a folder would write and delete, and commits it after a confirmation.
 *
 * Invariant: the plan that is committed is the one that is shown. If the folder has changed since,
 * nothing is written, and the new plan needs a new confirmation.
 */
import { type KvClient, KvError } from '@kvstore/client';
import {
  commitPlan,
  type FolderChange,
  type FolderPlan,
  planRevert,
} from '@kvstore/client/folders';
import { useState } from 'preact/hooks';
import { stateOf } from '../keys/key-state.ts';
import { Checkbox, ErrorNotice, Field, Form, Modal } from '../parts/controls.tsx';
import { plural } from '../parts/format.ts';
import { useAction, useLoaded } from '../parts/hooks.ts';
import { ChangeList, type ShownChange } from './change-list.tsx';

interface RevertProps {
  readonly kv: KvClient;
  readonly prefix: string;
  /** The revision whose state the folder gets. */
  readonly revision: number;
  /** Receives a notice for the user. */
  readonly onReverted: (notice: string) => void;
  /** Called if somebody else has changed the folder. */
  readonly onConflict: () => void;
  readonly onClose: () => void;
}

export function RevertDialog({
  kv,
  prefix,
  revision,
  onReverted,
  onConflict,
  onClose,
}: RevertProps) {
  const folder = prefix || `the namespace ${kv.namespaceName}`;
  const planned = useLoaded(() => planRevert(kv, { prefix }, { revision }), []);
  const [refusedPlan, setRefusedPlan] = useState<FolderPlan>();
  const [message, setMessage] = useState(`Revert to revision ${revision}`);
  const action = useAction();
  const plan = planned.value === refusedPlan ? undefined : planned.value;
  const hasChanges = plan !== undefined && plan.changes.length > 0;
  const commit = async (shown: FolderPlan): Promise<void> => {
    try {
      const written = await commitPlan(kv, shown, { message });
      onReverted(`Reverted ${folder} to revision ${revision}, as revision ${written}.`);
    } catch (error) {
      if (!KvError.is(error, 'CONDITION_FAILED')) throw error;
      setRefusedPlan(shown);
      planned.reload();
      onConflict();
    }
  };
  return (
    <Modal
      title={`Revert ${folder} to revision ${revision}?`}
      onClose={action.isRunning ? undefined : onClose}
    >
      {refusedPlan && (
        <p role="alert" class="notice warning">
          Nothing was changed: somebody has written there meanwhile. Check the new difference.
        </p>
      )}
      {plan && <Plan key={plan.revision} kv={kv} of={plan} revision={revision} />}
      {!plan && planned.error === undefined && <p class="faint">Comparing.</p>}
      <ErrorNotice of={planned.error ?? action.error} />
      <Form stacked onSubmit={() => hasChanges && action.run(() => commit(plan))}>
        {plan?.risks.map((risk) => (
          <div key={`${plan.revision} ${risk.message}`} class="notice warning">
            <p>Warning: {risk.message}.</p>
            <Checkbox label="Revert anyway" name="risk" required />
          </div>
        ))}
        {hasChanges && <Field label="Message" name="message" value={message} onText={setMessage} />}
        <div class="row">
          <button type="button" disabled={action.isRunning} onClick={onClose}>
            Cancel
          </button>
          {hasChanges && (
            <button
              class="danger"
              disabled={action.isRunning}
              // The second half of a double click must not confirm a new plan.
              onClick={(event) => event.detail > 1 && event.preventDefault()}
            >
              {action.isRunning ? 'Reverting' : 'Yes, revert'}
            </button>
          )}
        </div>
      </Form>
    </Modal>
  );
}

function Plan({ kv, of, revision }: { kv: KvClient; of: FolderPlan; revision: number }) {
  const { changes, leasedCount } = of;
  const deleteCount = changes.filter(({ after }) => after === undefined).length;
  const writeCount = changes.length - deleteCount;
  const effects = [
    writeCount > 0 && `writes ${plural(writeCount, 'key')}`,
    deleteCount > 0 && `deletes ${plural(deleteCount, 'key')}`,
  ].filter(Boolean);
  return (
    <>
      <p>
        {changes.length === 0
          ? 'There is nothing to revert.'
          : `This ${effects.join(' and ')}, in one revision.`}
        {leasedCount > 0 && ` It leaves ${plural(leasedCount, 'key')} with a lease alone.`}
      </p>
      <ChangeList changes={changes.map((change) => shownChange(kv, revision, change))} />
    </>
  );
}

function shownChange(kv: KvClient, revision: number, change: FolderChange): ShownChange {
  const { key, before, after } = change;
  const read: ShownChange['read'] = async () => {
    const earlier = after && stateOf(await kv.get(key, { revision, omitLarge: true }));
    const to = earlier && { ...earlier, tags: after.tags, expiresAt: after.expiresAt };
    return { from: stateOf(before), to };
  };
  if (after === undefined) return { key, verb: 'delete', effect: 'remove', read };
  if (before === undefined) return { key, verb: 'create', effect: 'create', read };
  return { key, verb: 'change', effect: 'update', read };
}
