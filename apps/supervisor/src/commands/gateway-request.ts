/** Sends a request to a gateway. Does not use `fetch`, which does not support IPv6 zone ids. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { RequestOptions } from 'node:https';
import { exchange, type HttpRequest, type TextAnswer, textAnswer } from '@kvstore/outbound';
import { parseHttpOrigin } from '@kvstore/std';
import { takenPortReason } from '../cluster/taken-ports.ts';
import type { GatewayEntry } from '../files/cluster-file.ts';

type GatewayRequest = Pick<HttpRequest, 'method' | 'headers' | 'body'> & {
  /** The path, including the query string. */
  readonly path: string;
  readonly timeoutMs: number;
};

export type GatewayTarget = Omit<GatewayEntry, 'name' | 'grpc'>;

/**
 * Returns undefined if the request fails, or there is no answer within the timeout. Sends nothing
 * if the gateway is known not to hold its port, because only another program could answer.
 */
export async function askGateway(
  gateway: GatewayTarget,
  { path, ...request }: GatewayRequest,
): Promise<TextAnswer | undefined> {
  if (gateway.port_holder === 'other' || gateway.port_holder === 'none') return undefined;
  const { cert_file: certFile } = gateway;
  const address = parseHttpOrigin(gateway.http);
  if (address === undefined) return undefined;
  const security =
    certFile === undefined
      ? {}
      : tlsOptions(certFile, gateway.client ?? clientCertificateFromEnv());
  const target = { ...address, ...security, path, agent: false };
  return exchange(target, request, textAnswer()).catch(() => undefined);
}

/** Cause and remedy, if another program listens on the port of one of the gateways. */
export function takenGatewayPortReason(gateways: readonly GatewayTarget[]): string | undefined {
  const taken = gateways.find((each) => each.port_holder === 'other');
  return taken && takenPortReason(taken.http, '--http-port');
}

/**
 * Trusts exactly the gateway's own certificate, and skips the host name check, because the
 * certificate need not name this machine. The CAs in the same file are not trusted, because they
 * have also signed other certificates. Unreadable files are skipped, and the request then fails.
 */
function tlsOptions(certFile: string, client: GatewayEntry['client']): RequestOptions {
  const tryRead = <Content>(read: () => Content): Content | undefined => {
    try {
      return read();
    } catch {
      return undefined;
    }
  };
  return {
    protocol: 'https:',
    // Fall back to an empty list, because undefined would trust all default authorities of Node.js.
    ca: tryRead(() => new X509Certificate(readFileSync(certFile)).toString()) ?? [],
    // Lets the gateway's certificate be the trust anchor, although it may not be self-signed.
    allowPartialTrustChain: true,
    checkServerIdentity: () => undefined,
    ...(client && {
      cert: tryRead(() => readFileSync(client.cert_file)),
      key: tryRead(() => readFileSync(client.key_file)),
    }),
  };
}

/**
 * The client certificate from this command's environment. It is the fallback if none was configured
 * when the cluster started.
 */
function clientCertificateFromEnv(env = process.env): GatewayEntry['client'] {
  const { KVSTORE_CERT_FILE: certFile, KVSTORE_KEY_FILE: keyFile } = env;
  return certFile && keyFile ? { cert_file: certFile, key_file: keyFile } : undefined;
}
