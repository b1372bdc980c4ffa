/** The options that put a client of the AWS SDK on our connections. The SDK asks for a machine's own credentials directly. */
import { HttpClient } from './http-client.ts';
import { currentProxy } from './proxy/proxy-settings.ts';
import { dialOptions } from './resolve-name.ts';
import { USER_AGENT } from './user-agent.ts';

/** As in the SDK's own agents. */
const CONNECTIONS_MAX = 50;

export function awsOptions() {
  const client = new HttpClient({ allow: 'any', keepAlive: true, connectionsMax: CONNECTIONS_MAX });
  // Why options without a proxy: only with agents of its own does the SDK await `100 Continue` before an upload.
  const agentOf = (protocol: string) => (currentProxy() ? client.agentOf(protocol) : dialOptions());
  return {
    customUserAgent: USER_AGENT,
    requestHandler: { httpAgent: agentOf('http:'), httpsAgent: agentOf('https:') },
  };
}
