/**
 * Runs the SDK's exporters by the rules of `libs/platform/outbound`: its trusted authorities, TLS
 * file reloading, proxy and address checks. The HTTP exporters use that library's connections. The
 * gRPC exporter opens its own, so this file passes it the TLS files and the proxy. Encoding,
 * compression, time limits and retries stay with the SDK, because OTLP specifies them.
 */
import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import { type ChannelCredentials, credentials } from '@grpc/grpc-js';
import { ExportResultCode } from '@opentelemetry/core';
import { OTLPTraceExporter as GrpcExporter } from '@opentelemetry/exporter-trace-otlp-grpc';
import { OTLPTraceExporter as JsonExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { OTLPTraceExporter as ProtobufExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import type { SpanExporter } from '@opentelemetry/sdk-trace';
import {
  currentProxy,
  HttpClient,
  checkHostAllowed,
  shouldUseProxy,
  type ReadTls,
  type ReloadLog,
  type TlsFiles,
  tlsOptions,
  USER_AGENT as userAgent,
} from '@kvstore/outbound';
import { crash, withoutBrackets } from '@kvstore/std';
import type { ExportSettings } from './span.ts';
import { tlsOfVariables } from './tls-variables.ts';

const GRPC_PROXY_VARIABLES = [
  'grpc_proxy',
  'https_proxy',
  'http_proxy',
  'no_grpc_proxy',
  'no_proxy',
];

/**
 * Creates the exporter for the configured protocol. An HTTP endpoint without a path gets the
 * standard path for traces.
 */
export function otlpExporter({ endpoint, protocol }: ExportSettings, log: ReloadLog): SpanExporter {
  const url = new URL(endpoint);
  const tls = tlsOfVariables(process.env, log);
  if (protocol === 'grpc') {
    const isPlain = url.protocol === 'http:';
    return withAddressCheck(
      url,
      isPlain ? new GrpcExporter({ url: endpoint, userAgent }) : secureGrpc(endpoint, tls),
    );
  }
  if (url.pathname === '/') url.pathname = '/v1/traces';
  const client = new HttpClient({ tls, allow: 'plain', keepAlive: true });
  const Exporter = protocol === 'http/json' ? JsonExporter : ProtobufExporter;
  return withAddressCheck(
    url,
    new Exporter({
      url: url.href,
      userAgent,
      httpAgentOptions: (scheme) => client.agentOf(scheme),
    }),
  );
}

/**
 * Wraps `exporter` so that it exports nothing until the host has passed the address check. A failed
 * check is repeated at the next export.
 */
function withAddressCheck(url: URL, exporter: SpanExporter): SpanExporter {
  let addressCheck: Promise<void> | undefined;
  const send = async (...[spans, done]: Parameters<SpanExporter['export']>): Promise<void> => {
    try {
      addressCheck ??= checkAddressAndSetProxy(url);
      await addressCheck;
      exporter.export(spans, done);
    } catch (error) {
      addressCheck = undefined;
      done({ code: ExportResultCode.FAILED, error: error as Error });
    }
  };
  return {
    export: (spans, done) => void send(spans, done).catch(crash),
    shutdown: () => exporter.shutdown(),
  };
}

/**
 * Performs the address check, and chooses between the proxy and a direct connection. Rejects with
 * `AddressRefused` if the host is not allowed.
 *
 * grpc-js reads its proxy only from environment variables, so this function rewrites them. The rest
 * of the process is not affected, because the export thread has its own copy of the environment.
 */
async function checkAddressAndSetProxy(url: URL): Promise<void> {
  for (const name of GRPC_PROXY_VARIABLES) delete process.env[name];
  const host = withoutBrackets(url.hostname);
  const port = Number(url.port || (url.protocol === 'http:' ? 80 : 443));
  const proxy = currentProxy();
  // For a proxied host, `shouldUseProxy` makes the address check itself.
  if (proxy === undefined || !(await shouldUseProxy(proxy, { host, port })))
    return checkHostAllowed(host);
  const address = new URL(proxy.url);
  address.username = encodeURIComponent(proxy.login?.user ?? '');
  address.password = encodeURIComponent(proxy.login?.password ?? '');
  process.env['grpc_proxy'] = address.href;
}

/**
 * Creates a gRPC exporter that uses TLS. A grpc-js channel cannot change its credentials, so the
 * underlying exporter is replaced whenever the TLS files change.
 */
function secureGrpc(url: string, tls: ReadTls): SpanExporter {
  let current: { readonly files: TlsFiles; readonly exporter: SpanExporter } | undefined;
  return {
    export(spans, done) {
      const files = tls();
      if (current?.files !== files) {
        current?.exporter.shutdown().catch(() => undefined);
        const host = withoutBrackets(new URL(url).hostname);
        const exporter = new GrpcExporter({
          url,
          userAgent,
          credentials: credentialsFor(host, files),
        });
        current = { files, exporter };
      }
      current.exporter.export(spans, done);
    },
    shutdown: async () => current?.exporter.shutdown(),
  };
}

/**
 * grpc-js always sends a server name (SNI), and Node.js refuses an IP address as one. So an address
 * gets a placeholder, and the certificate is still checked against the address. The exporter takes
 * no channel options, so the credentials add the one for that name.
 */
function credentialsFor(host: string, files: TlsFiles): ChannelCredentials {
  const { ca, key, cert } = tlsOptions(files);
  const [root, ownKey, chain] = [ca, key, cert].map((pem) => (pem ? Buffer.from(pem) : null));
  const secure = credentials.createSsl(root, ownKey, chain, {
    checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate),
  });
  if (isIP(host) === 0) return secure;
  const createConnector = secure._createSecureConnector.bind(secure);
  secure._createSecureConnector = (target, options, call) =>
    createConnector(target, { ...options, 'grpc.ssl_target_name_override': 'otlp.invalid' }, call);
  return secure;
}
