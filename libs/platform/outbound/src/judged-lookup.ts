/**
 * Resolves host names for outgoing connections, and refuses forbidden addresses, such as those of
 * cloud metadata servers. The connection goes to the address that was checked, so a DNS change in
 * between cannot redirect it. Only `checkHostAllowed` lacks this guarantee, because its caller
 * resolves the name again.
 */
import type { LookupAddress } from 'node:dns';
import { isIP } from 'node:net';
import { isLoopback } from '@kvstore/std';
import { refusedHost, refusedIp } from './refused-address.ts';
import { type DialOptions, dialOptions, resolveName } from './resolve-name.ts';
import type { Addresses } from './shared-lookups.ts';

export interface CheckedLookupOptions {
  /**
   * True for an unencrypted connection, which must not leave this machine. Only loopback addresses
   * are then accepted.
   */
  readonly isLoopbackOnly: boolean;
  /** The default is `resolveName`. */
  readonly resolve?: (name: string) => Promise<readonly LookupAddress[]>;
}

/** The message is for operators only, because it contains an address in their network. */
export class AddressRefused extends Error {
  override readonly name = 'AddressRefused';
}

/**
 * Resolves to at least one address. Rejects if the name cannot be resolved, and with
 * `AddressRefused` if any of its addresses is refused.
 */
export async function checkedAddresses(
  name: string,
  { isLoopbackOnly, resolve = resolveName }: CheckedLookupOptions,
): Promise<Addresses> {
  const [first, ...others] = await resolve(name);
  if (first === undefined) throw new Error(`${name} has no address`);
  for (const { address } of [first, ...others]) {
    const refusalReason = refusedIp(address);
    if (refusalReason !== undefined)
      throw new AddressRefused(`${name} resolves to ${address}, which ${refusalReason}`);
    if (isLoopbackOnly && !isLoopback(address)) {
      throw new AddressRefused(
        `${name} resolves to ${address}, but unencrypted traffic may not leave this machine`,
      );
    }
  }
  return [first, ...others];
}

/**
 * Checks a host in advance, for a library that does not accept a `lookup` function and resolves
 * names by itself. Rejects only with `AddressRefused`. Resolver errors are ignored here, because
 * the library will report them.
 */
export async function checkHostAllowed(
  host: string,
  resolve?: CheckedLookupOptions['resolve'],
): Promise<void> {
  const refusalReason = refusedHost(host);
  if (refusalReason !== undefined) throw new AddressRefused(`${host} ${refusalReason}`);
  if (isIP(host) !== 0) return;
  await checkedAddresses(host, { isLoopbackOnly: false, ...(resolve && { resolve }) }).catch(
    (error: unknown) => {
      if (error instanceof AddressRefused) throw error;
    },
  );
}

export function checkedDialOptions(options: CheckedLookupOptions): DialOptions {
  return dialOptions((name) => checkedAddresses(name, options));
}
