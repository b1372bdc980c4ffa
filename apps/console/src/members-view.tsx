/** Lists the cluster's members as the leader sees them, with actions to change them. */
import { useState } from 'preact/hooks';
import { Health } from './cluster/health.tsx';
import {
  ConfirmButton,
  Field,
  Form,
  ActionOutcome,
  ErrorNotice,
  Table,
} from './parts/controls.tsx';
import { byNode, formatCount } from './parts/format.ts';
import { useAction, useLoaded } from './parts/hooks.ts';
import { hasPermission } from './permissions.ts';
import type { ViewProps } from './session.ts';
import { StopVerdict } from './stop-verdict.tsx';

const POLL_MS = 1_000;
/** A long timeout, because a membership change waits until it is committed. */
const CHANGE_OPTIONS = { timeout: '60s' } as const;
/** A node that is not running gives a retryable error, which retries would hide for a minute. */
const ADD_OPTIONS = { ...CHANGE_OPTIONS, retry: false } as const;

export function MembersView({ session: { kv, access } }: ViewProps) {
  const list = useLoaded(() => kv.call('MemberList', {}, { timeout: '3s' }), [kv], POLL_MS);
  // Also load the status, because `healthy` in the member list covers only a member's log, not its
  // storage.
  const status = useLoaded(() => kv.call('Status', {}, { timeout: '3s' }), [kv], POLL_MS);
  const currentStatus = status.error === undefined ? status.value : undefined;
  const memberStates = currentStatus?.groups?.[0]?.members;
  const action = useAction(list.reload);
  const { leader, members } = list.value?.members ?? {};
  const mayChange = hasPermission(access, 'cluster:write');
  const stateOf = (node?: string) => memberStates?.find((each) => each.node === node);
  const [nodeToStop, setNodeToStop] = useState<string>();
  // A verdict on stopping a member is dropped as soon as one of these facts changes.
  const verdictBasis = JSON.stringify([
    nodeToStop,
    leader,
    members?.map(({ node, role, change }) => [node, role, change]),
    memberStates?.map(({ healthy, storage }) => [healthy, storage?.healthy]),
  ]);
  return (
    <>
      <ErrorNotice of={list.error ?? status.error} />
      {members?.length === 1 && (
        <section class="notice hint">
          <h2>This store has one node</h2>
          <p>
            With three nodes, it survives a node failure. <code>kvstore cluster</code> runs three on
            this machine, and <code>kvstore start --join</code> adds a node on another one.
          </p>
        </section>
      )}
      <Table
        title="Voters and learners"
        rows={byNode(members)}
        idOf={({ node }) => node}
        isStale={list.error !== undefined}
        wraps
        columns={[
          ['Node', ({ node }) => node],
          ['Role', ({ role, change }) => (change ? `${role}, ${change}` : role)],
          [
            'Leads',
            ({ node, leads_in_seconds: seconds, held_back: why }) => {
              if (node === leader) return 'leader';
              // A member with a higher priority than the leader is due to take over. Show when it
              // will, or what prevents it. For other members, neither field is set.
              return typeof seconds === 'number' ? `in ${seconds} s` : why && `not yet: ${why}`;
            },
          ],
          ['State', ({ node }) => <Health node={node} status={currentStatus} />],
          ['#Priority', ({ priority }) => priority],
          ['#Log', (member) => formatCount(member.match_index)],
          ['Machine', ({ node, address }) => stateOf(node)?.host ?? address],
          [
            'Maintenance',
            ({ node = '' }) => (
              <button
                aria-label={`May I stop it? ${node}`}
                onClick={() => action.run(async () => setNodeToStop(node))}
              >
                May I stop it?
              </button>
            ),
          ],
          mayChange &&
            members?.length !== 1 && [
              'Actions',
              ({ node = '', role }) => (
                <span class="row">
                  <ConfirmButton
                    label="Remove"
                    question={`Remove ${node} permanently? It cannot rejoin under this name.`}
                    onConfirm={() =>
                      action.run(() => kv.call('MemberRemove', { node }, CHANGE_OPTIONS), {
                        done: `${node} is no longer a member. Stop its processes.`,
                        onSuccess: () => setNodeToStop(undefined),
                      })
                    }
                  />
                  {role === 'voter' && node !== leader && (
                    <button
                      aria-label={`Make leader: ${node}`}
                      onClick={() =>
                        action.run(() => kv.call('LeaderTransfer', { node }, CHANGE_OPTIONS), {
                          done: `${node} was made the leader.`,
                        })
                      }
                    >
                      Make leader
                    </button>
                  )}
                </span>
              ),
            ],
        ]}
      />
      <div role="status">
        {nodeToStop && <StopVerdict key={verdictBasis} kv={kv} node={nodeToStop} />}
      </div>
      <ActionOutcome of={action} />
      {mayChange && (
        <>
          <h2>Priority</h2>
          <p class="faint">
            The voter with the highest priority becomes the leader after staying in sync for 30 s.
          </p>
          <Form
            onSubmit={({ node = '', priority }, clear) =>
              action.run(() => kv.call('MemberPriority', { node, priority: Number(priority) }), {
                done: `The priority of ${node} was set to ${priority}.`,
                onSuccess: clear,
              })
            }
          >
            <Field
              label="Node"
              name="node"
              required
              choices={members?.map(({ node = '' }) => node)}
            />
            <Field label="Priority" name="priority" type="number" required />
            <button>Set priority</button>
          </Form>
          <h2>Add a member</h2>
          <p class="faint">
            The node must already be running. <code>kvstore cluster add</code> and{' '}
            <code>kvstore start --join</code> start a node and add it in one step.
          </p>
          <Form
            onSubmit={({ added: node = '' }, clear) =>
              action.run(() => kv.call('MemberAdd', { node }, ADD_OPTIONS), {
                done: `${node} was added. It becomes a voter once it has caught up.`,
                onSuccess: clear,
              })
            }
          >
            <Field label="Name of the node" name="added" required />
            <button>Add</button>
          </Form>
        </>
      )}
    </>
  );
}
