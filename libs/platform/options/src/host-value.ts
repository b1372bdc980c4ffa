/**
 * The option type for a host to listen on: an address or a name, without a port. An IPv6 address
 * may be in brackets.
 */
import { isIP } from 'node:net';
import { withoutBrackets } from '@kvstore/std';

export const HOST_EXPECTED = 'an address or a name without a port, such as 127.0.0.1 or ::1';

export function hostValue(value: string): string | undefined {
  const plain = withoutBrackets(value.trim());
  return isIP(plain) !== 0 || /^[^\s:/[\]]+$/.test(plain) ? plain : undefined;
}
