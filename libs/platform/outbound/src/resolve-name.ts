/**
 * Resolves host names for outgoing connections, and sets how long each address is tried. No other
 * service code calls the system resolver, except grpc-js, which deduplicates and throttles its own
 * lookups.
 */
import dns, { ADDRCONFIG, type LookupOptions } from 'node:dns';
import { type LookupFunction, setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import { callbackify } from 'node:util';
import { publishNameEvent } from './name-events.ts';
import { type Addresses, SharedLookups } from './shared-lookups.ts';

/**
 * Options for `node:net`, `node:tls` and HTTP agents. `lookup` is not called if the host is an IP
 * address.
 */
export interface DialOptions {
  readonly lookup: LookupFunction;
  readonly autoSelectFamilyAttemptTimeout: number;
}

/**
 * After this time Node.js abandons an address for the next one. The default of 250 ms is less than
 * a round trip between some continents. More than a second would be too long, because a NATS
 * connection attempt has two seconds for all addresses.
 */
const ATTEMPT_MS = 1_000;

const lookups = {
  usable: new SharedLookups((name) => systemLookup(name, ADDRCONFIG), publishNameEvent),
  // Returns the addresses of all families. Used to check a name before it is passed to a proxy. No
  // events are reported, because DNS timeouts are normal behind a proxy.
  all: new SharedLookups((name) => systemLookup(name, 0)),
};

/** Resolves a name. `usable` returns only the address families (IPv4, IPv6) that this machine has. */
export function resolveName(
  name: string,
  families: 'usable' | 'all' = 'usable',
): Promise<Addresses> {
  return lookups[families].resolve(name);
}

/**
 * `hints` are the flags of `getaddrinfo`. `ADDRCONFIG` leaves out the address families that this
 * machine lacks, and 0 leaves out none.
 */
async function systemLookup(name: string, hints: number): Promise<Addresses> {
  const [first, ...others] = await dns.promises.lookup(name, { all: true, hints });
  if (first === undefined) throw new Error(`${name} has no address`);
  return [first, ...others];
}

export function dialOptions(
  resolve: (name: string) => Promise<Addresses> = resolveName,
): DialOptions {
  const lookup: LookupFunction = (name, { all }, callback) => {
    callbackify(resolve)(name, (error, found) => {
      if (error) callback(error, '');
      else if (all === true) callback(null, [...found]);
      else callback(null, found[0].address, found[0].family);
    });
  };
  return { lookup, autoSelectFamilyAttemptTimeout: ATTEMPT_MS };
}

/**
 * Applies `dialOptions` to the sockets that libraries open in this thread. Two libraries accept no
 * custom lookup: the AWS credential providers, and the Kafka client when it runs without TLS. So
 * this function replaces `dns.lookup`, the default of `node:net`.
 */
export function setDialDefaults(): void {
  setDefaultAutoSelectFamilyAttemptTimeout(ATTEMPT_MS);
  const { lookup } = dialOptions();
  dns.lookup = new Proxy(dns.lookup, {
    apply(originalLookup, _, args: [string, LookupOptions | undefined]) {
      const [, options] = args;
      // Only outgoing connections use these options. Listeners and datagram sockets use others.
      const isDial = options?.all === true && options.hints === ADDRCONFIG && !options.family;
      Reflect.apply(isDial ? lookup : originalLookup, undefined, args);
    },
  });
}
