/** Parses the addresses of a broker's servers, and makes broker calls abortable. */
import type { Fields } from '@kvstore/config';
import { refusedHost } from '@kvstore/outbound';
import { hostPort, isLoopback, withoutBrackets } from '@kvstore/std';

export interface Servers {
  readonly addresses: readonly { readonly host: string; readonly port: number }[];
  readonly hasTls: boolean;
  /** The addresses as shown in messages. */
  readonly displayAddress: string;
  /** Whether traffic leaves this machine unencrypted. */
  readonly isUnencrypted: boolean;
}

/** Parses the `url` field: a comma-separated list of either `<scheme>://HOST:PORT` or `tls://HOST:PORT`. */
export function serversOf(fields: Fields, scheme: string, defaultPort: number): Servers {
  const refuse = (): never =>
    fields.refuse(
      `url must be a list of ${scheme}://HOST:PORT, or of tls://HOST:PORT`,
      'Separate addresses with commas. Put credentials in their own fields.',
    );
  const texts = fields.text('url').split(',');
  const urls = texts.map((text) => URL.parse(text.trim()) ?? refuse());
  const hasTls = urls[0]?.protocol === 'tls:';
  const schemePrefix = `${hasTls ? 'tls' : scheme}://`;
  // Comparing `href` rejects a URL with another scheme, or with credentials, a path or a query.
  const addresses = urls.map(({ href, host, hostname, port }) =>
    hostname !== '' && href === schemePrefix + host
      ? { host: withoutBrackets(hostname), port: Number(port || defaultPort) }
      : refuse(),
  );
  for (const { host } of addresses) {
    const refusal = refusedHost(host);
    if (refusal !== undefined) fields.refuse(`a server in url ${refusal}`);
  }
  return {
    addresses,
    hasTls,
    displayAddress: addresses
      .map(({ host, port }) => schemePrefix + hostPort(host, port))
      .join(','),
    isUnencrypted: !hasTls && !addresses.every(({ host }) => isLoopback(host)),
  };
}

/** Rejects when `signal` aborts, for libraries that take no signal. `work` continues in the background. */
export function abortable<Result>(work: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    signal.addEventListener('abort', abort);
    if (signal.aborted) abort();
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
