/**
 * The methods that `kvstore import --from-etcd` needs beyond etcd's API. All are safe to retry.
 *
 * Clients that move from etcd must never see the revision go back. So an import raises the store's
 * revision above etcd's (a "jump"). The jump leaves a large lead, `REVISIONS_AHEAD`, because etcd
 * keeps issuing revisions during the import. A jump drops the store's history, so in a store that
 * is in use it needs the user's consent (`drop_history`).
 */
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { conditionFailed, type Failure, failure, isUnusedStore, orThrow } from '@kvstore/contract';
import { needsOfWrite, type OperationContext, failureOfRejection } from '@kvstore/service';
import { REVISIONS_AHEAD } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { SINK_KIND } from '../../feed/apply/index.ts';
import { REVISIONS_APART } from '../../regions/apply/index.ts';
import type { Quota } from '../../quotas/apply/index.ts';
import { historyOf } from './kv/history.ts';
import { clampToSafeInteger } from './kv/txn-command.ts';
import { TTL_SECONDS_MAX } from './leases.ts';
import type { EtcdRegistry } from './registry.ts';

const STORE_IN_USE = conditionFailed(
  'not-empty',
  "The store is in use. Raising its revision above etcd's drops the history of all namespaces, pauses sinks, and makes mirrors copy all keys again. Add --drop-history to accept that, or import into a new store.",
);
const NEGATIVE_REVISION = failure('INVALID_ARGUMENT', 'The revision must not be negative.');
const INVALID_TIMES = failure(
  'INVALID_ARGUMENT',
  `TTL must be from 1 to grantedTTL, and grantedTTL at most ${TTL_SECONDS_MAX}.`,
);

export function serveMigration(registry: EtcdRegistry): void {
  const { keyspace } = registry;

  // `CheckImport` changes nothing, and refuses what a later step of the import would refuse.
  registry.unary('CheckImport', async (request, context) => {
    const { client, timeoutMs } = context;
    // A dummy lease import, used only to look up the permissions that a real one needs.
    const dummyLease = { lease: 1n, ttlMs: 0, remainingMs: 0 };
    const needs = needsOfWrite(
      { kind: 'lease-import', ...keyspace.commandFields(context), ...dummyLease },
      client.definitionKinds,
    );
    const denied = await client.refusalOfNeeds(needs, timeoutMs);
    if (denied !== undefined) return denied;
    const { currentRevision: storeRevision } = await historyOf(keyspace, context);
    const header = keyspace.header(storeRevision);
    const mustBeUnused = needsJump(request.revision, storeRevision) && !request.drop_history;
    if (mustBeUnused && (await isInUse(storeRevision, context))) return STORE_IN_USE;
    const quota = await registry.alarm.readQuota(timeoutMs);
    if (quota === undefined) return { header };
    return quotaRefusal(orThrow(quota), request) ?? { header };
  });

  // Jumps to `REVISIONS_AHEAD` above etcd's revision. Changes nothing if the store is already far
  // enough ahead, or if the request has revision 0.
  registry.unary('AdvanceRevision', async (request, context) => {
    if (request.revision < 0) return NEGATIVE_REVISION;
    const { currentRevision: storeRevision } = await historyOf(keyspace, context);
    if (!needsJump(request.revision, storeRevision))
      return { header: keyspace.header(storeRevision) };
    if (!request.drop_history && (await isInUse(storeRevision, context))) return STORE_IN_USE;
    const revision = clampToSafeInteger(request.revision + REVISIONS_AHEAD) as Revision;
    const command = { ...keyspace.commandFields(context), ...jumpCommand(revision, storeRevision) };
    const { outcome } = orThrow(await context.client.write(command, context.timeoutMs));
    return outcome.kind === 'rejected'
      ? failureOfRejection(outcome)
      : { header: keyspace.header(revision) };
  });

  registry.unary('LeaseImport', async ({ ID, TTL, grantedTTL }, context) => {
    if (TTL < 1 || TTL > grantedTTL || grantedTTL > TTL_SECONDS_MAX) return INVALID_TIMES;
    const command = {
      kind: 'lease-import',
      ...keyspace.commandFields(context),
      lease: ID,
      ttlMs: grantedTTL * 1_000,
      remainingMs: TTL * 1_000,
    } as const;
    // `wide` is the part of the outcome that only a lease of etcd's API has.
    const { wide: etcdOutcome } = orThrow(await context.kv.write(command, context.timeoutMs));
    return { header: keyspace.header(etcdOutcome?.revision ?? 0) };
  });
}

/**
 * A jump is needed if the store has at most half of the full lead over etcd. If the full lead were
 * required, a retry with a slightly higher etcd revision would jump again.
 */
function needsJump(etcdRevision: number, storeRevision: Revision): boolean {
  return etcdRevision > 0 && storeRevision <= etcdRevision + REVISIONS_AHEAD / 2;
}

/**
 * Returns a failure if the import would exceed the quota. Its code is not QUOTA_EXCEEDED, which
 * would raise the NOSPACE alarm.
 */
function quotaRefusal(
  { namespace, limits }: Quota,
  needed: Pick<Quota, 'keys' | 'bytes'>,
): Failure | undefined {
  for (const resource of ['keys', 'bytes'] as const) {
    const limit = limits[resource] ?? Infinity;
    if (needed[resource] <= limit) continue;
    return conditionFailed(
      'quota-too-small',
      `The import needs ${needed[resource]} ${resource}, and the quota of the namespace ${namespace} is ${limit}. Raise it with kvstore quota set.`,
    );
  }
  return undefined;
}

/**
 * Builds the command that raises the revision. Revisions are divided into blocks of
 * `REVISIONS_APART`, called generations. A standby's own revisions must stay above its primary's,
 * so they begin one generation later.
 *
 * A jump within a generation uses 'advance', which keeps the lineage. Mirrors see a gap in the
 * history, and recopy the keys automatically.
 *
 * A jump into a later generation could pass a standby's revisions. So it uses 'skip-ahead', which
 * stops the mirrors. `idBase: 0` sets no lower bound for new ids of sessions, leases and uploads.
 */
function jumpCommand(revision: Revision, storeRevision: Revision) {
  const isSameGeneration =
    Math.floor(revision / REVISIONS_APART) === Math.floor(storeRevision / REVISIONS_APART);
  return isSameGeneration
    ? ({ kind: 'mirror-control', action: { kind: 'advance', base: revision } } as const)
    : ({ kind: 'skip-ahead', revision, idBase: 0 } as const);
}

/**
 * Whether the store has history or a sink. This also detects a standby that follows this store,
 * because a standby keeps a sink here to retain history.
 */
async function isInUse(
  revision: number,
  { client, timeoutMs }: OperationContext,
): Promise<boolean> {
  // Pass `keys: 0`, so that the revision alone decides.
  if (!isUnusedStore({ revision, keys: 0 })) return true;
  const sinksQuery = { kind: 'definitions', prefix: [SINK_KIND], resumeAt: undefined } as const;
  const { result } = orThrow(await client.query(sinksQuery, LINEARIZABLE, timeoutMs));
  return result.definitions.length > 0;
}
