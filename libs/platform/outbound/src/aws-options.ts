/**
 * The options that make an AWS SDK client use our connections. The SDK still fetches the machine's
 * own credentials directly.
 */
import { HttpClient } from './http-client.ts';
import { currentProxy } from './proxy/proxy-settings.ts';
import { dialOptions } from './resolve-name.ts';
import { USER_AGENT } from './user-agent.ts';

/** The same limit as in the SDK's own agents. */
const CONNECTIONS_MAX = 50;

export function awsOptions() {
  const client = new HttpClient({ allow: 'any', keepAlive: true, connectionsMax: CONNECTIONS_MAX });
  // Without a proxy, pass options instead of an agent: the SDK awaits `100 Continue` before an
  // upload only with its own agents.
  const agentOf = (protocol: string) => (currentProxy() ? client.agentOf(protocol) : dialOptions());
  return {
    customUserAgent: USER_AGENT,
    requestHandler: { httpAgent: agentOf('http:'), httpsAgent: agentOf('https:') },
  };
}
