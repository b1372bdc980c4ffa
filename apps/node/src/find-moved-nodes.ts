/**
 * Finds members whose addresses have changed. This runs on a node that is already a member and has
 * the `join` option. While some nodes are unreachable, the node asks the gateways in `join` for the
 * cluster's status. The status lists the nodes' addresses even without a leader, so a cluster whose
 * nodes have all moved can reconnect.
 *
 * Startup does not wait for this search, because a gateway may start later, or never. A wrong
 * address does no harm: the stored addresses are still tried too, and a link opens only to the
 * expected node of this cluster.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { LinkEndpoint } from '@kvstore/bus';
import type { Config } from '@kvstore/config';
import type { ClusterStatus } from '@kvstore/contract';
import { askGateway } from '@kvstore/gateway';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { backoffMs, parseHostPort, reachableHost, withoutBrackets } from '@kvstore/std';
import type { ConsensusProcess } from './consensus-process.ts';

const ROUTE = '/api/v1/admin/status';
/** Exponential backoff between attempts. */
const RETRY = { pauseMsMin: 500, pauseMsMax: 10_000 };
const LOG_LINES_MAX = 50;
const REMEDY = 'specify a running node of this cluster with --join, or the addresses with --peers';

/**
 * Resolves when all nodes are reachable. `gateways` are the URLs of the `join` option, which are
 * asked in turn.
 */
export async function findMovedNodes(
  config: Config,
  gateways: readonly string[],
  consensus: Pick<ConsensusProcess, 'knownNodes' | 'addNodeAddress'>,
  log: EventLog,
): Promise<void> {
  const logged = new Set<string>();
  const logOnce = (level: 'info' | 'warn', text: string): void => {
    if (logged.has(text) || logged.size >= LOG_LINES_MAX) return;
    logged.add(text);
    if (level === 'warn') log.event(level, text, { remedy: REMEDY });
    else log.event(level, text);
  };
  for (let attempts = 0; ; attempts++) {
    await pause(backoffMs(RETRY, attempts), undefined, { ref: false });
    const unreached = (await consensus.knownNodes())?.unreachable;
    if (unreached === undefined) continue;
    if (unreached.length === 0)
      return logOnce(
        'info',
        `all nodes are reachable, so ${gateways.join(', ')} is not asked for addresses`,
      );
    const gateway = gateways[attempts % gateways.length] as string;
    const endpoints = await fetchEndpoints(config, gateway);
    const logText = `asked ${gateway} where to find ${unreached.join(', ')}`;
    if (typeof endpoints === 'string') {
      logOnce('warn', `${logText}: ${endpoints}`);
      continue;
    }
    for (const [node, endpoint] of endpoints)
      if (unreached.includes(node)) consensus.addNodeAddress(node, endpoint);
    logOnce('info', logText);
  }
}

/** The addresses that the gateway knows, or why there are none. */
async function fetchEndpoints(
  config: Config,
  gateway: string,
): Promise<ReadonlyMap<string, LinkEndpoint> | string> {
  const url = new URL(ROUTE, gateway);
  const endpoints = new Map<string, LinkEndpoint>();
  try {
    const { status, body, problem } = await askGateway(config, url);
    if (status !== 200) return problem;
    const { cluster, groups } = JSON.parse(body) as ClusterStatus;
    if (cluster !== config.cluster) return `it does not belong to the cluster ${config.cluster}`;
    for (const { node, address } of groups.flatMap(({ members }) => members)) {
      const endpoint = parseHostPort(address ?? '');
      if (endpoint === undefined) continue;
      // A wildcard host such as 0.0.0.0 can only belong to the node that answered, so replace it
      // with the host that was asked.
      endpoints.set(node, {
        ...endpoint,
        host: reachableHost(endpoint.host, withoutBrackets(url.hostname)),
      });
    }
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
  return endpoints.size > 0 ? endpoints : 'it reports no addresses: it is busy or standalone';
}
