/** SPIFFE IDs, which certificates of a service mesh have in place of a common name. */

const SPIFFE_ID = /^spiffe:\/\/[a-z\d._-]+(?:\/[\w.-]+)+$/;

/**
 * `uris` are all URIs of one certificate. The result is empty unless there is exactly one, as
 * X509-SVID requires.
 */
export function spiffeIdOf(uris: readonly string[]): string {
  const [uri = ''] = uris;
  return uris.length === 1 && SPIFFE_ID.test(uri) ? uri : '';
}
