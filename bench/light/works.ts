/** The rows of `bench light`: each load, over each protocol, with each call. */
import { UsageError } from '../options.ts';

const LOADS = ['single', 'burst'] as const;
const PROTOCOLS = ['rest', 'graphql', 'client'] as const;
const OPERATIONS = ['get', 'put'] as const;

export type Protocol = (typeof PROTOCOLS)[number];

export interface Work {
  readonly load: (typeof LOADS)[number];
  readonly protocol: Protocol;
  readonly operation: (typeof OPERATIONS)[number];
}

/** Each name narrows only its own list, so `put` selects the puts of all loads and protocols. */
export function selectWorks(only: readonly string[]): Work[] {
  const known: readonly string[] = [...LOADS, ...PROTOCOLS, ...OPERATIONS];
  const unknown = only.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw new UsageError(`--only takes ${known.join(', ')}, not "${unknown}"`);
  }
  const narrowed = <Name extends string>(all: readonly Name[]): readonly Name[] => {
    const named = all.filter((name) => only.includes(name));
    return named.length > 0 ? named : all;
  };
  return narrowed(LOADS).flatMap((load) =>
    narrowed(PROTOCOLS).flatMap((protocol) =>
      narrowed(OPERATIONS).map((operation) => ({ load, protocol, operation })),
    ),
  );
}
