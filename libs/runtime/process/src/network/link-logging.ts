/**
 * Logs the events of direct links. The wording depends on what a missing link means:
 *   - With NATS (`logLinkEvent`), Raft messages go through NATS instead.
 *   - In a mesh (`logMeshEvent`), which has no NATS, the peer is cut off.
 */
import type { LinkCall, LinkEvent, LinkFault, LinkRefusal } from '@kvstore/bus';
import type { Lanes } from '@kvstore/contract';
import { type EventLog, rarely } from '@kvstore/lifecycle/logs';
import { assertNever, hostPort } from '@kvstore/std';

interface Diagnosis {
  readonly cause: string;
  readonly remedy: string;
}

const REMEDY_CONNECTIVITY =
  'let the consensus processes reach each other at link_address and link_port';
const REMEDY_NONE = 'none if it reconnects within seconds';

/** Cause and remedy of each fault. */
const DIAGNOSES: Readonly<Record<LinkFault, Diagnosis>> = {
  unreachable: { cause: 'nothing answers there', remedy: REMEDY_CONNECTIVITY },
  'hung-up': {
    cause: 'the other process has exited or closed the connection',
    remedy: `${REMEDY_NONE}; otherwise see the log of the other process`,
  },
  malformed: {
    cause: 'the peer violates the link protocol',
    remedy: `see what else uses that port, or ${REMEDY_CONNECTIVITY}`,
  },
  cluster: {
    cause: 'the peer belongs to another cluster',
    remedy: 'give each process a link_port of its own',
  },
  name: {
    cause: 'the connection reached the wrong process',
    remedy: 'give each process a link_address and link_port of its own',
  },
  secret: {
    cause: 'the peer does not know the secret of this cluster',
    remedy:
      'give every process of the cluster the same cluster_secret, unless it belongs to another store: then stop that one, and keep its data',
  },
  certificate: {
    cause: 'no authority of nats_tls.ca_file has signed its certificate',
    remedy: 'give every process of the cluster nats_tls with certificates of one authority',
  },
  expired: {
    cause:
      'a certificate of nats_tls has expired or is not valid yet: that of either process, or of the authority',
    remedy: 'renew the certificate that the log of either process names, or correct the clocks',
  },
  plain: {
    cause: "the peer's version cannot encrypt links",
    remedy: 'upgrade that process',
  },
  taken: {
    cause: 'another process has the same name as this one',
    remedy: 'give each node a name and a data directory of its own, or stop the other process',
  },
  silent: {
    cause: 'the other process does not acknowledge messages',
    remedy: `${REMEDY_NONE}; otherwise check its load and the network`,
  },
};

export function logLinkEvent(log: EventLog, lane: keyof Lanes, event: LinkEvent): void {
  const { peer } = event;
  switch (event.kind) {
    case 'opened':
      log.event('info', `direct link to ${peer} at ${formatEndpoint(event)} is open`, { lane });
      return;
    case 'lost':
      log.event('info', `direct link to ${peer} was closed: Raft messages go through NATS`, {
        lane,
        code: event.why,
        ...DIAGNOSES[event.why],
      });
      return;
    case 'failed':
      log.event(
        'warn',
        `no direct link to ${peer} at ${formatEndpoint(event)}: Raft messages go through NATS`,
        { lane, code: event.why, ...DIAGNOSES[event.why] },
      );
      return;
    default:
      assertNever(event);
  }
}

/** Logs the link events of a mesh, where links are the only transport. */
export function logMeshEvent(log: EventLog, lane: keyof Lanes, event: LinkEvent): void {
  const { peer } = event;
  if (event.kind === 'opened') {
    log.event('info', `joined with ${peer} at ${formatEndpoint(event)}`, { lane });
    return;
  }
  const fields = { lane, code: event.why, ...DIAGNOSES[event.why] };
  if (event.kind === 'lost') {
    log.event('info', `not connected to ${peer}`, fields);
    return;
  }
  const remedy =
    event.why === 'unreachable'
      ? `start ${peer}, or open its port ${event.endpoint.port} in the firewall`
      : fields.remedy;
  log.event('warn', `not connected to ${peer} at ${formatEndpoint(event)}`, { ...fields, remedy });
}

/**
 * Returns a function that logs refused incoming links. The lines are rate-limited, because anyone
 * who can reach the port can cause a refusal.
 */
export function refusalLogger(log: EventLog): (refusal: LinkRefusal) => void {
  let latest: LinkRefusal | undefined;
  const logRefusal = rarely(() => {
    if (latest === undefined) return;
    const { why, call, address = 'an unknown address' } = latest;
    const diagnosis =
      why === 'name' && call !== undefined ? wrongNodeDiagnosis(call) : DIAGNOSES[why];
    log.event('warn', `refused a direct link from ${address}`, { code: why, ...diagnosis });
  });
  return (refusal) => {
    // A caller that just hangs up may be a port probe, so it is not logged.
    if (refusal.why === 'hung-up') return;
    latest = refusal;
    logRefusal();
  };
}

/**
 * Explains a connection that was meant for another process. `from` is the process that dialled, and
 * `to` is the one that it asked for.
 */
function wrongNodeDiagnosis({ from, to }: LinkCall): Diagnosis {
  return {
    cause: `${from} expects ${to} at the address of this process`,
    remedy: `if ${to} has lost its disk, run kvstore member remove ${to}, or let replace_member do that; otherwise ${DIAGNOSES.name.remedy}`,
  };
}

function formatEndpoint({ endpoint }: Extract<LinkEvent, { readonly endpoint: unknown }>): string {
  return hostPort(endpoint.host, endpoint.port);
}
