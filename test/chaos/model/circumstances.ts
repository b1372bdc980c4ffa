/**
 * The circumstances of a seed (swarm testing: Groce et al., ISSTA 2012).
 *
 * Each block of 49 seeds is an orthogonal array with shuffled symbols, so any 97 consecutive seeds have every possible
 * pair of the values in `CHOICES`. The rest is drawn independently.
 */
import { Dice } from '@kvstore/testing';
import { diceOf } from './seed-dice.ts';
import { drawOutage } from './store/outages.ts';

export const CHOICES = {
  layout: ['standalone', 'nodes', 'services'],
  /** Gateway threads of a node. The layout `services` has as many gateway processes instead. */
  threads: [1, 2],
  login: ['jwt', 'none', 'token', 'password', 'ldap', 'certificate'],
  tls: [false, true],
  encryption: [false, true],
  limits: ['none', 'rate', 'quota'],
  memory: ['ample', 'small'],
  age: ['compacted', 'fresh', 'flushed', 'restarted', 'restored', 'released'],
  route: ['proxy', 'compressing-proxy', 'direct'],
} as const;

export const CALLER_FAULTS = [
  'proxy-fails',
  'short-timeouts',
  'roles-change',
  'tokens-fail',
] as const;
export type CallerFault = (typeof CALLER_FAULTS)[number];

/** Under the faults, every caller performs one of these actions with many keys. */
const BULK_ACTIONS = [
  'batchPut',
  'batchGet',
  'batchDelete',
  'concurrentReads',
  'concurrentWrites',
] as const;

export type Circumstances = {
  readonly [Name in keyof typeof CHOICES]: (typeof CHOICES)[Name][number];
} & {
  readonly callerFaults: readonly CallerFault[];
  readonly bulk: (typeof BULK_ACTIONS)[number];
  /** The name of the fault of the store's processes. */
  readonly outage: string;
  readonly transport: Transport;
};

const TRANSPORTS = ['fetch', 'dispatcher'] as const;
export type Transport = (typeof TRANSPORTS)[number];

/** A prime that is at least the longest list of choices. The array has one column more. */
const ORDER = 7;

export function circumstancesOf(seed: number): Circumstances {
  const symbols = rowOf(seed);
  const draw = <T>(column: number, values: readonly T[]): T =>
    values[(symbols[column] as number) % values.length] as T;
  const login = draw(0, CHOICES.login);
  const route = draw(1, CHOICES.route);
  const { encryption, memory } = draw(
    2,
    CHOICES.encryption.flatMap((encryption) =>
      CHOICES.memory.map((memory) => ({ encryption, memory })),
    ),
  );
  const layout = draw(3, CHOICES.layout);
  const dice = diceOf(seed, 'callers');
  // `fetch` cannot present a certificate, so the proxy does that for it.
  const hasCertificates = login === 'certificate';
  return {
    layout,
    threads: draw(4, CHOICES.threads),
    login,
    tls: hasCertificates || draw(5, CHOICES.tls),
    encryption,
    limits: draw(6, CHOICES.limits),
    memory,
    age: draw(7, CHOICES.age),
    route: hasCertificates && route === 'direct' ? 'proxy' : route,
    callerFaults: CALLER_FAULTS.filter(() => !dice.oneIn(3)),
    bulk: dice.pick(BULK_ACTIONS),
    outage: drawOutage(layout, diceOf(seed, 'outage')),
    transport: transportOf(seed),
  };
}

/** The client's transport alternates from seed to seed, unless `RUN_TRANSPORT` names one. */
function transportOf(seed: number): Transport {
  const given = process.env['RUN_TRANSPORT'] ?? TRANSPORTS[seed % TRANSPORTS.length];
  const transport = TRANSPORTS.find((each) => each === given);
  if (transport !== undefined) return transport;
  throw new Error(`RUN_TRANSPORT is "${given}". Set it to fetch or dispatcher, or unset it.`);
}

/** The drawn faults that can strike: each needs a proxy, roles or a token function. */
export function effectiveCallerFaults({ callerFaults, route, login }: Circumstances) {
  const isPossible: Record<CallerFault, boolean> = {
    'proxy-fails': route !== 'direct',
    'short-timeouts': true,
    'roles-change': login !== 'none' && login !== 'token',
    'tokens-fail': login === 'jwt' || login === 'token' || login === 'certificate',
  };
  return callerFaults.filter((fault) => isPossible[fault]);
}

function rowOf(seed: number): readonly number[] {
  const rows = ORDER ** 2;
  const dice = new Dice(Math.floor(seed / rows));
  const permutation = (length: number) => dice.shuffled([...Array(length).keys()]);
  const row = permutation(rows)[seed % rows] as number;
  const [a, b] = [row % ORDER, Math.floor(row / ORDER)];
  const symbols = [b, ...Array.from({ length: ORDER }, (_, k) => (a + k * b) % ORDER)];
  return symbols.map((symbol) => permutation(ORDER)[symbol] as number);
}

export function describeCircumstances(circumstances: Circumstances): string {
  return Object.entries(circumstances)
    .map(([name, value]) => `${name}=${String(value) || 'none'}`)
    .join(' ');
}
