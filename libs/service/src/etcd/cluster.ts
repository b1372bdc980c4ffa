/**
 * Status, MemberList and Alarm, which need no permission. Every gateway takes every request, so each one
 * presents itself as the only member and its leader, with the client URLs of all gateways.
 */
import type { TLSSocket } from 'node:tls';
import { GrpcStatus } from '@kvstore/contract';
import type { Call, OperationContext } from '../operations/operation.ts';
import { etcdError, EtcdErrors } from './errors.ts';
import { historyOf } from './kv/history.ts';
import { AlarmAction, type StatusResponse } from './messages.ts';
import type { EtcdRegistry } from './registry.ts';
import { ETCD_VERSION } from './version.ts';

/** A member that is down delays the answer by this. */
const STATUS_MS = 250;
const NO_ALARMS = etcdError(
  'INVALID_ARGUMENT',
  'Alarms cannot be raised here.',
  GrpcStatus.unimplemented,
);

export function serveCluster(
  registry: EtcdRegistry,
  clientUrls: readonly string[] | undefined,
): void {
  const { keyspace } = registry;
  const headerFor = async (context: OperationContext) =>
    keyspace.header((await historyOf(keyspace, context, keyspace.serializable)).present);
  registry.unary('Alarm', async ({ action }, context) =>
    action === AlarmAction.ACTIVATE ? NO_ALARMS : { header: await headerFor(context) },
  );
  registry.unary('MemberList', async (_, context) => {
    const clientURLs = clientUrls ?? [reachedUrl(context.call)];
    // There is no port for peers, but clients expect the field.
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
    return {
      header,
      version: ETCD_VERSION,
      raftTerm: header.raft_term,
      ...(keyspace.hasLeader
        ? { leader: keyspace.memberId }
        : { errors: [EtcdErrors.noLeader.detail] }),
      ...(await figuresFor(context)),
    };
  });
}

/** They are about the whole store, so only a caller with `cluster:read` gets them. */
async function figuresFor({ client, timeoutMs }: OperationContext): Promise<StatusResponse> {
  const nodes = await client.status(Math.min(timeoutMs, STATUS_MS));
  if ('code' in nodes) return {};
  const storages = nodes.flatMap(({ storage }) => storage ?? []);
  const dbSize = Math.max(0, ...storages.map((each) => each.segmentBytes + each.memtableBytes));
  return {
    dbSize,
    dbSizeInUse: dbSize,
    raftIndex: Math.max(0, ...nodes.map(({ consensus }) => consensus?.commitIndex ?? 0)),
    raftAppliedIndex: Math.max(0, ...storages.map((each) => each.appliedIndex)),
  };
}

function reachedUrl({ socket }: Call): string {
  const { encrypted, servername, localAddress = '', localPort } = socket as Partial<TLSSocket>;
  const address = localAddress.replace(/^::ffff:/, '');
  const host = servername || (address.includes(':') ? `[${address}]` : address);
  return `${encrypted ? 'https' : 'http'}://${host}:${localPort}`;
}
