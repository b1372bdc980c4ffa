/**
 * etcd's Status, MemberList, Alarm and Defragment. Only disarming an alarm, and seeing the store's
 * figures in Status, need a permission. Any gateway can serve any request, so each one presents
 * itself as the leader of a one-member cluster, with the client URLs of all gateways.
 *
 * The only alarm is NOSPACE, which is derived from the namespace's quota.
 */
import type { TLSSocket } from 'node:tls';
import { type Failure, GrpcStatus, isFailure } from '@kvstore/contract';
import { type Call, needsOfWrite, type OperationContext } from '@kvstore/service';
import { revision } from '@kvstore/std';
import { etcdError, EtcdErrors } from './errors.ts';
import type { EtcdKeyspace } from './keyspace.ts';
import { historyOf } from './kv/history.ts';
import { AlarmAction, AlarmType, type StatusResponse } from './messages.ts';
import type { EtcdRegistry } from './registry.ts';
import { ETCD_VERSION } from './version.ts';

/** How long Status waits for the figures of a KVStore node that is down. */
const STATUS_MS = 250;
const CANNOT_RAISE_ALARM = etcdError(
  'INVALID_ARGUMENT',
  'Alarms cannot be raised here. To limit writes, use `kvstore quota set`.',
  GrpcStatus.unimplemented,
);

export function serveCluster(
  registry: EtcdRegistry,
  clientUrls: readonly string[] | undefined,
): void {
  const { keyspace, alarm } = registry;
  const headerFor = async (context: OperationContext) =>
    keyspace.header(
      (await historyOf(keyspace, context, keyspace.serializableReadOptions)).currentRevision,
    );
  // The action GET lists the alarm if it is on, and DEACTIVATE tries to turn it off. A response
  // with only a header lists no alarm.
  registry.unary('Alarm', async (request, context) => {
    if (request.action === AlarmAction.ACTIVATE) return CANNOT_RAISE_ALARM;
    const header = await headerFor(context);
    if (request.alarm === AlarmType.CORRUPT) return { header };
    if (!(await alarm.isOn(context.timeoutMs))) return { header };
    if (request.action === AlarmAction.DEACTIVATE) {
      const denied = await checkDisarmPermission(keyspace, context);
      if (denied !== undefined) return denied;
      await alarm.disarm();
      // The alarm stays on if the quota is still used up. The response then lists no alarm, because
      // a response to DEACTIVATE lists only the alarms that were turned off.
      if (await alarm.isOn(context.timeoutMs)) return { header };
    }
    return { header, alarms: [{ memberID: keyspace.memberId, alarm: AlarmType.NOSPACE }] };
  });
  // There is nothing to do: storages compact their files in the background.
  registry.unary('Defragment', async (_, context) => ({ header: await headerFor(context) }));
  registry.unary('MemberList', async (_, context) => {
    const clientURLs = clientUrls ?? [urlOfConnection(context.call)];
    // There is no port for peers, but clients expect `peerURLs`, so it repeats the client URLs.
    const member = {
      ID: keyspace.memberId,
      name: context.identity.gateway,
      peerURLs: clientURLs,
      clientURLs,
    };
    return { header: await headerFor(context), members: [member] };
  });
  registry.unary('Status', async (_, context) => {
    const header = await headerFor(context);
    const errors = keyspace.hasLeader ? [] : [EtcdErrors.noLeader.detail];
    if (await alarm.isOn(context.timeoutMs))
      errors.push(`memberID:${keyspace.memberId} alarm:NOSPACE `);
    return {
      header,
      version: ETCD_VERSION,
      raftTerm: header.raft_term,
      leader: keyspace.hasLeader ? keyspace.memberId : undefined,
      errors,
      ...(await storeStatsFor(context)),
    };
  });
}

/**
 * Returns a failure unless the caller may disarm the alarm. The alarm concerns the whole namespace,
 * so this takes the same permission as `Compact`. The command below is built only to look up that
 * permission, and is never run.
 */
async function checkDisarmPermission(
  keyspace: EtcdKeyspace,
  context: OperationContext,
): Promise<Failure | undefined> {
  const compact = {
    kind: 'mark-compacted',
    ...keyspace.commandFields(context),
    revision: revision(0),
  } as const;
  const needs = needsOfWrite(compact, context.client.definitionKinds);
  return context.client.refusalOfNeeds(needs, context.timeoutMs);
}

/**
 * These figures describe the whole store, so only a caller with `cluster:read` gets them. For other
 * callers `client.status` fails, and the result is empty.
 */
async function storeStatsFor({ client, timeoutMs }: OperationContext): Promise<StatusResponse> {
  const nodes = await client.admin.status(Math.min(timeoutMs, STATUS_MS));
  if (isFailure(nodes)) return {};
  const storages = nodes.flatMap(({ storage }) => storage ?? []);
  const dbSize = Math.max(0, ...storages.map((each) => each.segmentBytes + each.memtableBytes));
  return {
    dbSize,
    dbSizeInUse: dbSize,
    raftIndex: Math.max(0, ...nodes.map(({ consensus }) => consensus?.commitIndex ?? 0)),
    raftAppliedIndex: Math.max(0, ...storages.map((each) => each.appliedIndex)),
  };
}

function urlOfConnection({ socket }: Call): string {
  const { encrypted, servername, localAddress = '', localPort } = socket as Partial<TLSSocket>;
  const address = localAddress.replace(/^::ffff:/, '');
  const host = servername || (address.includes(':') ? `[${address}]` : address);
  return `${encrypted ? 'https' : 'http'}://${host}:${localPort}`;
}
