/** The commands `du`, `aggregate` and `top`. Notes on what a result covers or omits go to standard error. */
import type { ReplyOf } from '@kvstore/client';
import { sizeText } from '@kvstore/std';
import { notice } from '../../terminal.ts';
import { type ClientCommand, ONLY_NAMESPACE_HELP } from '../client-command.ts';
import { READ_POINT_OPTIONS, readPointOf } from '../read-point.ts';
import { CONSISTENCY_OPTION } from '../session.ts';

const ROWS_DEFAULT = 20;

const du: ClientCommand = {
  name: 'du',
  usage: '[PREFIX]',
  operations: ['Usage'],
  summary: 'Shows the largest folders and keys, at one revision',
  details: 'Sizes count keys and values, as quotas do. History is not included.',
  options: {
    delimiter: { value: 'TEXT', text: 'separator of folder names, / by default' },
    keys: { text: 'list the largest keys instead of folders', excludes: ['delimiter'] },
    limit: { value: 'N', text: `rows: ${ROWS_DEFAULT} by default, at most 1000` },
    ...READ_POINT_OPTIONS,
    ...CONSISTENCY_OPTION,
  },
  wordsAllowedEmpty: () => ['PREFIX'],
  async run({ kv, output }, given) {
    const usage = await kv.usage(given.words[0] ?? '', {
      delimiter: given.has('keys') ? '' : (given.text('delimiter') ?? '/'),
      limit: given.number('limit', 1) ?? ROWS_DEFAULT,
      ...readPointOf(given),
    });
    if (output.isJson) return output.printJson(usage);
    const others = usage.groups.reduce(
      (rest, { keys, bytes }) => ({ ...rest, keys: rest.keys - keys, bytes: rest.bytes - bytes }),
      { name: '(others)', keys: usage.keys, bytes: usage.bytes },
    );
    const rows = [...usage.groups, ...(others.keys > 0 ? [others] : [])];
    await output.printRows(
      [...rows, { ...usage, name: '(total)' }].map(({ name, keys, bytes }) => ({
        size: sizeText(bytes),
        share: `${Math.round((100 * bytes) / Math.max(usage.bytes, 1))} %`,
        keys,
        name,
      })),
    );
  },
};

const aggregate: ClientCommand = {
  name: 'aggregate',
  usage: '[PREFIX]',
  operations: ['Aggregate'],
  summary: 'Counts and sums a field of JSON values, at one revision',
  details:
    'Without options, each value must be a number. Keys that are skipped are reported with the reason.',
  options: {
    field: { value: 'POINTER', text: 'the numeric field to aggregate, such as /price' },
    'group-by': { value: 'POINTER', text: 'one row for each value of this field' },
    ...READ_POINT_OPTIONS,
    ...CONSISTENCY_OPTION,
  },
  wordsAllowedEmpty: () => ['PREFIX'],
  async run({ kv, output }, given) {
    const answer = await kv.aggregate(given.words[0] ?? '', {
      field: given.text('field') ?? '',
      groupBy: given.text('group-by') ?? '',
      ...readPointOf(given),
    });
    if (output.isJson) return output.printJson(answer);
    const { groups, skipped, revision: _, ...totals } = answer;
    const rows = groups.map((each) => ({ ...each, group: JSON.stringify(each.group) }));
    await output.printRows(
      given.has('group-by') ? [...rows, { group: '(total)', ...totals }] : [totals],
    );
    for (const { reason, keys, firstKey } of skipped) {
      notice(`skipped ${keys} as ${reason}, the first is ${JSON.stringify(firstKey)}`);
    }
  },
};

const top: ClientCommand = {
  name: 'top',
  namespaceHelp: ONLY_NAMESPACE_HELP,
  usage: '',
  operations: ['HotKeys'],
  summary: 'Shows the keys that were read and written most in the last minute',
  details:
    'Each gateway counts its own requests: list all gateways in --endpoints to get the totals. ' +
    'Under load the figures are estimates. Without --namespace and KVSTORE_NAMESPACE, all namespaces are covered.',
  options: { limit: { value: 'N', text: `rows: ${ROWS_DEFAULT} by default, at most 100` } },
  async run(session, given) {
    const limit = given.number('limit', 1) ?? ROWS_DEFAULT;
    const request = { limit, only_namespace: session.chosenNamespace ?? '*' };
    await session.refuseUnrelatedEndpoints();
    const clients = session.clientOfEachEndpoint();
    const results = await Promise.allSettled(clients.map(([, kv]) => kv.call('HotKeys', request)));
    const answers = results.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
    for (const [i, each] of results.entries()) {
      if (each.status === 'fulfilled') continue;
      if (answers.length === 0) throw each.reason;
      notice(`warning: ${clients[i]?.[0]} is not counted: ${(each.reason as Error).message}`);
    }
    // Two addresses may lead to one gateway.
    const reports = new Map(answers.map((each) => [each.gateway, each]));
    const keys = mergeHotKeys([...reports.values()]).slice(0, limit);
    const gateways = [...reports.keys()];
    if (session.output.isJson) return session.output.printJson({ gateways, keys });
    await session.output.printRows(keys);
    notice(`counted: the requests to ${gateways.join(', ')} in the last minute`);
  },
};

export const analyticsCommands: readonly ClientCommand[] = [du, aggregate, top];

function mergeHotKeys(reports: readonly ReplyOf<'HotKeys'>[]) {
  const sums = new Map<string, { reads: number; writes: number; namespace: string; key: string }>();
  for (const each of reports.flatMap(({ keys = [] }) => keys)) {
    const { namespace = '', key = '', reads = 0, writes = 0 } = each;
    const sum = sums.get(`${namespace}/${key}`) ?? { reads: 0, writes: 0, namespace, key };
    sums.set(`${namespace}/${key}`, {
      ...sum,
      reads: sum.reads + reads,
      writes: sum.writes + writes,
    });
  }
  return [...sums.values()].sort((a, b) => b.reads + b.writes - (a.reads + a.writes));
}
