/**
 * Reads the errors of connections in Node.js, Bun and Deno. A browser reveals no cause, so the field
 * `browser` of package.json replaces this module with `no-diagnosis.ts` in a page's bundle.
 */
import { KvError } from '../../model/errors.ts';
import { innermost, type SystemError } from './system-error.ts';

const NOT_CONNECTED = /ECONNREFUSED|CONNECT_TIMEOUT|HANDSHAKE_FAILURE/;
/** Deno's errors have no codes. The URL in the message is escaped, so a key cannot look like this. */
const NOT_CONNECTED_IN_DENO = /: client error \(Connect\)/;
/** In TLS 1.3 these arrive after the request was written, but the server has not read it. */
const CLIENT_CERTIFICATE_ALERT = /_ALERT_(.*CERTIFICATE|UNKNOWN_CA)/;

/** Returns the error of the call if the server has refused the client's certificate, or its absence. */
export function certificateRefusal(
  error: SystemError,
  url: string,
  reason: string,
): KvError | undefined {
  if (!CLIENT_CERTIFICATE_ALERT.test(innermost(error).code ?? '')) return undefined;
  const problem = { reason: 'client-certificate' };
  const message = `${url} needs a client certificate that it trusts ${reason}`;
  return new KvError('UNAUTHENTICATED', message, { problem, cause: error });
}

/** Whether the error is that of a certificate which this process does not trust. */
export function isUntrusted(error: SystemError): boolean {
  const { code = '', message } = innermost(error);
  return /CERT|LEAF_SIGNATURE/.test(code) || /: invalid peer certificate/.test(message);
}

/** Whether no connection was opened, so that the store cannot have received the request. */
export function isUnsent(error: SystemError): boolean {
  const { code = '', syscall = '', message } = innermost(error);
  const hasFailedToConnect =
    /^(connect|getaddrinfo)$/.test(syscall) ||
    NOT_CONNECTED.test(code) ||
    NOT_CONNECTED_IN_DENO.test(message);
  return error.isUnsent ?? (hasFailedToConnect || isUntrusted(error));
}
