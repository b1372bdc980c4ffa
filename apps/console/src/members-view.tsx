/**
 * Lists the cluster's members as the leader sees them, with actions to change them. A `#` before a
 * column's name marks the column as numeric.
 */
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
import type { Session } from './session.ts';

const POLL_MS = 1_000;
/** A long timeout, because a membership change waits until it is committed. */
const CHANGE_OPTIONS = { timeout: '60s' } as const;

export function MembersView({ session: { kv, access } }: { session: Session }) {
  const list = useLoaded(() => kv.call('MemberList', {}, { timeout: '3s' }), [kv], POLL_MS);
  // Also load the status, because `healthy` in the member list covers only a member's log, not its
  // storage.
  const status = useLoaded(() => kv.call('Status', {}, { timeout: '3s' }), [kv], POLL_MS);
  const memberStates = status.error === undefined ? status.value?.groups?.[0]?.members : undefined;
  const action = useAction(list.reload);
  const { leader, members } = list.value?.members ?? {};
  const mayChange = hasPermission(access, 'cluster:write');
  const runChange = (call: () => Promise<unknown>, notice: string, onSuccess?: () => void): void =>
    action.run(() => call().then(() => notice), onSuccess);
  const stateOf = (node?: string) => memberStates?.find((each) => each.node === node);
  const checkCanStop = (node: string): void =>
    action.run(async () => {
      const {
        can_stop: isSafe,
        reasons = [],
        warnings = [],
      } = await kv.call('MemberCanStop', { node });
      const details = [...reasons, ...warnings].join(' ');
      if (!isSafe) throw new Error(`Do not stop ${node}. ${details}`);
      return `${node} may be stopped. ${details}`;
    });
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
          ['State', ({ node }) => <Health of={stateOf(node)} />],
          ['#Priority', ({ priority }) => priority],
          ['#Log', (member) => formatCount(member.match_index)],
          ['Machine', ({ node, address }) => stateOf(node)?.host ?? address],
          [
            'Maintenance',
            ({ node = '' }) => (
              <button aria-label={`May I stop it? ${node}`} onClick={() => checkCanStop(node)}>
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
                      runChange(
                        () => kv.call('MemberRemove', { node }, CHANGE_OPTIONS),
                        `${node} is no longer a member. Stop its processes.`,
                      )
                    }
                  />
                  {role === 'voter' && node !== leader && (
                    <button
                      aria-label={`Make leader: ${node}`}
                      onClick={() =>
                        runChange(
                          () => kv.call('LeaderTransfer', { node }, CHANGE_OPTIONS),
                          `${node} leads.`,
                        )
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
      <ActionOutcome of={action} />
      {mayChange && (
        <>
          <h2>Priority</h2>
          <p class="faint">
            The voter with the highest priority becomes the leader after staying in sync for 30 s.
          </p>
          <Form
            onSubmit={({ node = '', priority }, clear) =>
              runChange(
                () => kv.call('MemberPriority', { node, priority: Number(priority) }),
                `The priority of ${node} is ${priority}.`,
                clear,
              )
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
              runChange(
                () => kv.call('MemberAdd', { node }, CHANGE_OPTIONS),
                `${node} was added. It becomes a voter once it has caught up.`,
                clear,
              )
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
