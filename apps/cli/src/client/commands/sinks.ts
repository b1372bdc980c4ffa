/**
 * Commands for sinks and the change feed. They cover all namespaces unless one is chosen, or a
 * prefix is given.
 */
import type { ReplyOf } from '@kvstore/client';
import type { Arguments } from '@kvstore/config';
import { notice } from '../../terminal.ts';
import { ONLY_NAMESPACE_HELP, type ClientCommand } from '../client-command.ts';
import type { Row } from '../output.ts';
import { startTimeOption } from '../read-point.ts';
import { secondsOf, type Session } from '../session.ts';

type Sink = NonNullable<ReplyOf<'SinkGet'>['sink']>;

const PREFIX = { value: 'PREFIX', text: 'only keys with this prefix' };
const ALL_NAMESPACES_HELP =
  'Without --namespace, KVSTORE_NAMESPACE and --prefix, the changes of all namespaces are included. --prefix alone means the namespace default.';

const add: ClientCommand = {
  name: 'sink add',
  namespaceHelp: ONLY_NAMESPACE_HELP,
  usage: 'NAME DESTINATION',
  operations: ['SinkAdd'],
  summary: 'Delivers changes to a webhook, JetStream, Kafka or a reader that pulls',
  details: `DESTINATION is a name from sinks.destinations in the configuration of the gateways, or pull. ${ALL_NAMESPACES_HELP}`,
  options: {
    prefix: PREFIX,
    snapshot: { text: 'send the existing keys first' },
    after: { value: 'CURSOR', text: 'begin after this cursor or revision; default: now' },
    'on-gap': {
      value: 'stop|resync',
      text: 'what to do if undelivered changes are no longer available',
    },
    reader: { value: 'USER', text: 'user who may read this pull sink without cluster:write' },
  },
  async run(session, given) {
    const [name = '', destination = ''] = given.words;
    const { sink = {} } = await session.kv.call('SinkAdd', {
      name,
      destination,
      ...rangeOf(session, given),
      snapshot: given.has('snapshot'),
      after: given.text('after') ?? '',
      on_gap: given.text('on-gap') ?? '',
      reader: given.text('reader') ?? '',
    });
    await show(session, [sink]);
  },
};

const list: ClientCommand = {
  name: 'sink list',
  usage: '',
  operations: ['SinkList'],
  async run(session) {
    const { sinks = [] } = await session.kv.call('SinkList', {});
    await show(session, sinks);
  },
};

const singleSinkCommand = (command: string, operation: 'SinkGet' | 'SinkPause'): ClientCommand => ({
  name: command,
  usage: 'NAME',
  operations: [operation],
  async run(session, { words: [name = ''] }) {
    const { sink = {} } = await session.kv.call(operation, { name });
    await show(session, [sink]);
  },
});

const resume: ClientCommand = {
  name: 'sink resume',
  usage: 'NAME',
  operations: ['SinkResume'],
  options: {
    resync: { text: 'start over with a reset event and the existing keys' },
    after: { value: 'CURSOR', text: 'skip to after this cursor, event id or revision' },
  },
  async run(session, given) {
    const [name = ''] = given.words;
    const request = { name, resync: given.has('resync'), after: given.text('after') ?? '' };
    const { sink = {} } = await session.kv.call('SinkResume', request);
    await show(session, [sink]);
  },
};

const changes: ClientCommand = {
  name: 'changes',
  namespaceHelp: ONLY_NAMESPACE_HELP,
  usage: '',
  operations: ['Changes'],
  printsTables: false,
  details: `The page is printed as JSON: pass its \`next\` as --after to continue. ${ALL_NAMESPACES_HELP}`,
  options: {
    after: { value: 'CURSOR', text: 'start after this cursor, event id or revision; default: now' },
    ...startTimeOption('after', 'sink'),
    prefix: PREFIX,
    sink: { value: 'NAME', text: 'read this pull sink; --after becomes its cursor' },
    wait: {
      value: 'DURATION',
      text: 'how long to wait for a change, if there is none; at most 60s',
    },
    limit: { value: 'NUMBER', text: 'maximum number of changes in the page, up to 1000' },
    'large-value': { text: 'with --limit 1: include the value even if it is above 320 KiB' },
  },
  async run(session, given) {
    const [wait, sink, time] = [given.text('wait'), given.text('sink'), given.text('time')];
    const seconds = wait === undefined ? 0 : secondsOf(wait, '--wait');
    const request = {
      // A sink has its own range, so with `--sink` a range is sent only if the user gave one.
      ...(sink === undefined || given.has('namespace') || given.has('prefix')
        ? rangeOf(session, given)
        : {}),
      after: given.text('after') ?? '',
      ...(time !== undefined && { time }),
      sink: sink ?? '',
      limit: given.number('limit', 1) ?? 0,
      ...(seconds > 0 && { wait_seconds: seconds }),
      ...(given.has('large-value') && { large_value: true }),
    };
    // The request's timeout must outlast the wait on the server, so add a margin.
    const options = seconds > 0 ? { timeout: `${seconds + 10}s` as const } : {};
    await session.output.printJson(await session.kv.call('Changes', request, options));
  },
};

export const sinkCommands: readonly ClientCommand[] = [
  add,
  list,
  singleSinkCommand('sink get', 'SinkGet'),
  singleSinkCommand('sink pause', 'SinkPause'),
  resume,
  changes,
];

function rangeOf({ chosenNamespace }: Session, given: Arguments) {
  const prefix = given.text('prefix');
  if (prefix === undefined) return { only_namespace: chosenNamespace ?? '*' };
  return { only_namespace: chosenNamespace ?? 'default', prefix };
}

async function show({ output }: Session, sinks: readonly Sink[]): Promise<void> {
  await output.printRows(sinks.map((sink) => (output.isJson ? { ...sink } : rowOf(sink))));
  for (const { name, detail } of sinks) if (detail) notice(`${name}: ${detail}`);
}

function rowOf(sink: Sink): Row {
  const { name, destination, only_namespace: namespace, prefix = '', state, cursor, lag } = sink;
  const keys = namespace ? `${namespace}/${prefix}*` : 'all';
  return { name, destination, keys, state, cursor, lag, gateway: sink.gateway ?? '' };
}
