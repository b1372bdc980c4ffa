/**
 * `status`, `metrics` and `member list` print a summary that fits the width of a terminal. `-o
 * json` prints the full reply.
 */
import type { ReplyOf } from '@kvstore/client';
import { faultLineOf, faultsOf, listedProblem, type Problem, problemsIn } from '@kvstore/contract';
import { sizeText } from '@kvstore/std';
import { escapeControls, notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import type { Row } from '../output.ts';
import { activeRow } from './active.ts';
import { canStop } from './can-stop.ts';
import { mirrorLine } from './mirrors.ts';
import { quotaRow } from './quotas.ts';

type Status = ReplyOf<'Status'>;
type Member = NonNullable<NonNullable<Status['groups']>[number]['members']>[number];
type Amount = number | null | undefined;

const JSON_HINT = '-o json prints all fields of the reply.';

const status: ClientCommand = {
  name: 'status',
  usage: '',
  operations: ['Status'],
  details: JSON_HINT,
  async run({ kv, output }) {
    const reply = await kv.call('Status', {});
    if (output.isJson) return output.printJson(reply);
    await output.printDocument(statusRow(reply));
    await output.write(problemsText(problemsIn(reply)));
  },
};

const metrics: ClientCommand = {
  name: 'metrics',
  usage: '',
  operations: ['Metrics'],
  details: JSON_HINT,
  async run({ kv, output }) {
    const reply = await kv.call('Metrics', {});
    await output.printDocument(output.isJson ? { ...reply } : metricsRow(reply));
  },
};

const memberList: ClientCommand = {
  name: 'member list',
  usage: '',
  operations: ['MemberList'],
  details: 'With -o json, healthy refers only to the consensus service of a member.',
  async run({ kv, output }) {
    const { members: list = {} } = await kv.call('MemberList', {});
    const { warning, ...listWithoutWarning } = list;
    const members = output.isJson
      ? list.members
      : memberRows(list.members ?? [], await kv.call('Status', {}));
    await output.printDocument({ ...listWithoutWarning, members });
    if (warning) notice(warning);
  },
};

export const overviewCommands: readonly ClientCommand[] = [status, metrics, memberList, canStop];

/** Not a table, whose cells are cut off on a terminal. */
function problemsText(problems: readonly Problem[]): string {
  const lines = problems.map(listedProblem);
  return lines.length === 0 ? '' : `\nproblems\n${lines.map(escapeControls).join('\n')}\n`;
}

/**
 * Adds the faults from the cluster status to the member list. The list comes from the leader, which
 * knows only the health of the consensus services; the status also covers the storage services.
 */
export function memberRows(
  members: readonly Pick<Member, 'node' | 'healthy'>[],
  reply: Status,
): readonly Row[] {
  return members.map((member) => {
    const fault = healthOf(member, reply);
    return fault === 'ok' ? member : { ...member, healthy: false, fault };
  });
}

export function statusRow(reply: Status): Row {
  const { leader, term, commit_index, members = [] } = reply.groups?.[0] ?? {};
  const { cluster, cluster_id, version, feature_level, revision, history } = reply;
  const healthy = members.filter((each) => healthOf(each, reply) === 'ok');
  return {
    cluster,
    cluster_id,
    version,
    feature_level,
    ...(reply.feature_level_limit && { feature_level_limit: reply.feature_level_limit }),
    ...(reply.waiting_for_level?.length && {
      waiting_for_level: reply.waiting_for_level.join('; '),
    }),
    ...(reply.upgrade_pending?.length && { upgrade_pending: reply.upgrade_pending.join(', ') }),
    ...(reply.open_gateways?.length && {
      open_gateways: `${reply.open_gateways.join(', ')} (configured without credentials)`,
    }),
    ...(reply.plain_traffic?.length && { not_encrypted: reply.plain_traffic.join('; ') }),
    ...(reply.mirror && { mirror: mirrorLine(reply.mirror) }),
    ...(reply.failover && { failover: reply.failover }),
    leader: leader || 'none, so nothing is written',
    healthy: `${healthy.length} of ${members.length} members`,
    ...(reply.backups && { backups: describeBackups(reply.backups) }),
    term,
    commit_index,
    revision,
    oldest_revision: history?.oldest,
    members: byNode(members).map((each) => ({
      node: each.node,
      role: each.role,
      state: each.raft_state,
      log_index: each.log?.last_index,
      applied_index: each.storage?.applied_index,
      keys: each.storage?.keys,
      data: formatSize(each.storage?.bytes),
      machine: machineOf(each),
      health: healthOf(each, reply),
    })),
    capacity: byNode(reply.capacity).map((each) => {
      const { node, resource, level, used, limit, used_percent, warning_in_days } = each;
      const format = resource === 'storage' ? formatSize : formatRate;
      return {
        node,
        resource,
        level,
        used: format(used),
        limit: format(limit),
        used_percent,
        warning_in_days,
      };
    }),
    ...(reply.tuning?.length && {
      tuning: byNode(reply.tuning).map((each) => ({
        node: each.node,
        pool: formatSize(each.pool_bytes),
        block_cache: formatSize(each.block_cache_bytes),
        writes: formatSize(each.write_bytes),
      })),
    }),
    ...(reply.active?.length && { active_active: reply.active.map(activeRow) }),
    ...(reply.quotas?.length && { quotas: reply.quotas.map(quotaRow) }),
  };
}

/** Lists each field explicitly, so that an unset field keeps its column. */
function metricsRow({ gateway, at, operations = [], nodes }: ReplyOf<'Metrics'>): Row {
  return {
    gateway,
    at,
    ...(operations.length > 0 && { operations }),
    nodes: byNode(nodes).map((each) => ({
      node: each.node,
      elections: each.elections,
      log_lag: each.log_lag,
      commit_p99_us: each.commit_p99_us,
      fsync_p99_us: each.fsync_p99_us,
      apply_lag: each.apply_lag,
      writes: each.writes,
      reads: each.reads,
      cache_hit_percent: each.cache_hit_percent,
      cpu_percent: each.cpu_percent,
      memory: formatSize(each.memory_bytes),
    })),
  };
}

function describeBackups(backups: NonNullable<Status['backups']>): string {
  const failures = (backups.troubles ?? []).map(
    ({ node, message }) => `FAILING on ${node}: ${message}`,
  );
  return [describeBackupNodes(backups), ...failures].join('; ');
}

function describeBackupNodes({
  running,
  node,
  standby = [],
}: NonNullable<Status['backups']>): string {
  const waiting = standby.length === 0 ? '' : `; on standby: ${standby.join(', ')}`;
  if (running) return `made by ${node || 'a node'}${waiting}`;
  if (waiting === '') return 'none: no backup service runs';
  return `none until a node takes over (if none does within a minute, read their logs)${waiting}`;
}

function healthOf({ node }: Member, reply: Status): string {
  // A member that has just been added may be missing from the status.
  if (!reply.groups?.[0]?.members?.some((each) => each.node === node)) return 'unknown';
  return faultLineOf(faultsOf(problemsIn(reply), node)) ?? 'ok';
}

/**
 * The host names of a member's consensus and storage, or the member's address if neither has
 * reported one.
 */
function machineOf({ host, address, storage }: Member): string | undefined {
  const hosts = new Set([host, storage?.host].filter(Boolean));
  return [...hosts].join(', ') || (address ?? undefined);
}

function byNode<Item extends { readonly node?: string | undefined }>(
  items: readonly Item[] = [],
): readonly Item[] {
  return items.toSorted(({ node: a = '' }, { node: b = '' }) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
}

function formatSize(bytes: Amount): string | undefined {
  return typeof bytes === 'number' ? sizeText(bytes) : undefined;
}

function formatRate(requests: Amount): string | undefined {
  return typeof requests === 'number' ? `${requests}/s` : undefined;
}
