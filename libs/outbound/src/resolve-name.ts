/**
 * Resolves the names of outgoing connections, and says how their addresses are tried.
 * No other code of a service asks the system's resolver, apart from libraries that take no `lookup`.
 */
import { ADDRCONFIG, type LookupAddress, promises as dns } from 'node:dns';
import { type LookupFunction, setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import { callbackify } from 'node:util';

export type Addresses = readonly [LookupAddress, ...LookupAddress[]];

/** Options of `node:net`, `node:tls` and agents. They do not call `lookup` for an IP address. */
export interface DialOptions {
  readonly lookup: LookupFunction;
  readonly autoSelectFamilyAttemptTimeout: number;
}

/**
 * After this time Node.js abandons an address for the next one. Its default of 250 ms is less than a round trip
 * between some continents. Why not more: a dial of NATS has two seconds for all addresses.
 */
const ATTEMPT_MS = 1_000;

/** Returns the addresses of the families that this machine has, unless `families` asks for all. */
export async function resolveName(
  name: string,
  families: 'usable' | 'all' = 'usable',
): Promise<Addresses> {
  const hints = families === 'usable' ? ADDRCONFIG : 0;
  const [first, ...others] = await dns.lookup(name, { all: true, hints });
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

/** For the libraries in this thread that open their own sockets, as the clients of Kafka and S3 do. */
export function allowDistantServers(): void {
  setDefaultAutoSelectFamilyAttemptTimeout(ATTEMPT_MS);
}
