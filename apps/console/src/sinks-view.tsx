/** Lists the sinks with their state and lag, with actions to add, pause, resume and remove them. */
import type { ReplyOf } from '@kvstore/client';
import {
  Badge,
  ConfirmButton,
  Field,
  Form,
  ActionOutcome,
  ErrorNotice,
  Notice,
  Select,
} from './parts/controls.tsx';
import { formatCount, formatTime } from './parts/format.ts';
import { useAction, useLoaded } from './parts/hooks.ts';
import { PagedTable } from './parts/paged-table.tsx';
import { hasPermission } from './permissions.ts';
import { type Fields, filledIn } from './parts/links.ts';
import type { ViewProps } from './session.ts';

type Sink = NonNullable<ReplyOf<'SinkGet'>['sink']>;

const POLL_MS = 1_000;
/** The badge level of each sink state. Any other state is shown as critical. */
const LEVELS: Readonly<Record<string, string>> = {
  running: 'ok',
  snapshot: 'ok',
  waiting: 'warning',
  paused: 'warning',
  'no reader': 'warning',
  'holds history': 'faint',
};

/**
 * The state to display. A pull sink waits for a client to read its changes, and the API reports it
 * as running even if no client does. So the page has two more states for it:
 *   - 'no reader': the API has added a warning (`detail`).
 *   - 'holds history': no warning and no recorded read. The sink only keeps unread changes.
 */
function stateOf({ state = '', destination, detail, read_at: readAt }: Sink): string {
  if (destination !== 'pull' || LEVELS[state] !== 'ok') return state;
  if (detail) return 'no reader';
  return readAt ? state : 'holds history';
}

export function SinksView({ session: { kv, access } }: ViewProps) {
  const list = useLoaded(() => kv.call('SinkList', {}, { timeout: '3s' }), [kv], POLL_MS);
  const action = useAction(list.reload);
  const { destinations = [] } = list.value ?? {};
  const sinks = list.value?.sinks?.map((sink) => ({ ...sink, state: stateOf(sink) }));
  const mayChange = hasPermission(access, 'cluster:write');
  const add = ({ name = '', destination = '', start, ...others }: Fields, clear: () => void) => {
    const sink = { name, destination, snapshot: start === 'keys', ...filledIn(others) };
    action.run(() => kv.call('SinkAdd', sink), {
      done: `The sink ${name} was added.`,
      onSuccess: clear,
    });
  };
  const actionsOf = (name: string, state: string | undefined) => {
    const isStopped = state === 'paused' || state === 'denied';
    const [label, operation] = isStopped
      ? (['Resume', 'SinkResume'] as const)
      : (['Pause', 'SinkPause'] as const);
    return (
      <span class="row">
        <button
          aria-label={`${label} ${name}`}
          onClick={() =>
            action.run(() => kv.call(operation, { name }), {
              done: `${name} was ${label.toLowerCase()}d.`,
            })
          }
        >
          {label}
        </button>
        <ConfirmButton
          label="Resync"
          of={name}
          question={`Tell the receiver of ${name} to drop its copy, and send it the current keys?`}
          onConfirm={() =>
            action.run(() => kv.call('SinkResume', { name, resync: true }), {
              done: `A resync of ${name} was started.`,
            })
          }
        />
        <ConfirmButton
          label="Remove"
          of={name}
          question={`Remove ${name}? Its receiver will get no further changes.`}
          onConfirm={() =>
            action.run(() => kv.call('SinkRemove', { name }), { done: `${name} was removed.` })
          }
        />
      </span>
    );
  };
  return (
    <>
      <ErrorNotice of={list.error} />
      <PagedTable
        noun="sinks"
        title="Change sinks"
        rows={sinks}
        idOf={({ name }) => name}
        empty="None yet. A sink delivers every change to a receiver outside the store."
        isStale={list.error !== undefined}
        wraps
        columns={[
          ['Name', ({ name }) => name],
          ['Destination', ({ destination }) => destination],
          [
            'Keys',
            ({ only_namespace: only, prefix = '' }) => (only ? `${only}/${prefix}*` : 'all'),
          ],
          ['State', ({ state }) => <Badge level={LEVELS[state] ?? 'critical'}>{state}</Badge>],
          ['#Lag in revisions', ({ lag }) => formatCount(lag)],
          ['Gateway', ({ gateway }) => gateway],
          ['Last read', (sink) => formatTime(sink.read_at)],
          mayChange && ['Actions', ({ name = '', state }) => actionsOf(name, state)],
        ]}
      />
      {sinks?.map(
        ({ name, state, detail }) =>
          detail && <Notice level={LEVELS[state] ?? 'critical'} about={name} text={detail} />,
      )}
      <ActionOutcome of={action} />
      {mayChange && (
        <>
          <h2>Add a sink</h2>
          <p class="faint">
            Destinations are named in <code>sinks.destinations</code> of the configuration. A sink
            delivers only the keys that you have permission to read.
          </p>
          <Form onSubmit={add}>
            <Field label="Name" name="name" required />
            <Select
              label="Destination"
              name="destination"
              choices={[...destinations, 'pull'].map((each) => [each, each])}
            />
            <Field label="Namespace" name="only_namespace" placeholder="all" />
            <Field label="Prefix" name="prefix" />
            <Select
              label="Begin with"
              name="start"
              choices={[
                ['now', 'the next change'],
                ['keys', 'the current keys'],
              ]}
            />
            <Select
              label="After a gap"
              name="on_gap"
              choices={[
                ['stop', 'stop'],
                ['resync', 'resync'],
              ]}
            />
            <button>Add</button>
          </Form>
        </>
      )}
    </>
  );
}
