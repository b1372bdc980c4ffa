/**
 * The credentials of a WebSocket. A page cannot add header fields to it, only names of protocols. So
 * it may send the token as one of these, as Kubernetes takes it: `kvstore.bearer.` and the token in
 * base64url; or `kvstore.basic.` and a username, a colon and its password. The server must choose one
 * of the names, and that is another one, such as `kvstore`.
 */
import type { IncomingMessage } from 'node:http';
import { type Origin, originOfRequest } from '../../tls/client-certificate.ts';

const SECRET = /^kvstore\.(bearer|basic)\./;

export function originOfSocket(request: IncomingMessage): Origin {
  return originOfRequest(request, authorizationOf(request));
}

function authorizationOf({ headers }: IncomingMessage): string | undefined {
  if (headers.authorization !== undefined) return headers.authorization;
  const offered = headers['sec-websocket-protocol']?.split(',').map((name) => name.trim());
  const secret = offered?.find((name) => SECRET.test(name));
  if (secret === undefined) return undefined;
  const bytes = Buffer.from(secret.replace(SECRET, ''), 'base64url');
  if (secret.startsWith('kvstore.basic.')) return `Basic ${bytes.toString('base64')}`;
  return `Bearer ${bytes.toString('latin1')}`;
}

/** The first one without a secret, because the answer repeats it. */
export function protocolOf(offered: Iterable<string>): string | false {
  return Array.from(offered).find((name) => !SECRET.test(name)) ?? false;
}
