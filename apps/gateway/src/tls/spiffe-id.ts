/** SPIFFE IDs, which certificates of a service mesh have in place of a common name. */

const SPIFFE_ID = /^spiffe:\/\/[a-z\d._-]+(?:\/[\w.-]+)+$/;

/**
 * Returns the SPIFFE ID among a certificate's URIs, or an empty string if there is no valid one.
 * The X509-SVID standard requires the ID to be the only URI.
 */
export function spiffeIdOf(uris: readonly string[]): string {
  const [uri = ''] = uris;
  return uris.length === 1 && SPIFFE_ID.test(uri) ? uri : '';
}
