/**
 * Options that make an AWS SDK client connect like this library's `HttpClient`, including its
 * proxy. The SDK's requests for the machine's own credentials bypass these options.
 */
import { HttpClient } from './http-client.ts';
import { currentProxy } from './proxy/proxy-settings.ts';
import { dialOptions } from './resolve-name.ts';
import { USER_AGENT } from './user-agent.ts';

/** The same limit as in the SDK's own agents. */
const CONNECTIONS_MAX = 50;

export function awsOptions() {
  // This client only supplies the agents for a proxy. `allow: 'any'` turns off its address checks
  // for direct connections.
  const client = new HttpClient({ allow: 'any', keepAlive: true, connectionsMax: CONNECTIONS_MAX });
  // The SDK accepts either an agent, or options from which it creates its own. Options are better:
  // only with its own agent does the SDK wait for `100 Continue` before an upload. But a proxy
  // works only with our agent.
  const agentOf = (protocol: string) => (currentProxy() ? client.agentOf(protocol) : dialOptions());
  return {
    customUserAgent: USER_AGENT,
    requestHandler: { httpAgent: agentOf('http:'), httpsAgent: agentOf('https:') },
  };
}
