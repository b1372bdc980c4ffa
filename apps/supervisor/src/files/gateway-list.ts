/**
 * Which gateways a cluster has: gateway-1, gateway-2 … They are stateless, so names are reused.
 * Changes made by `add` and `remove` are saved in `members.json`, for later starts without
 * `--gateways`.
 */
import { CommandError } from '../command-error.ts';

export const GATEWAYS_MAX = 16;

export interface GatewayList {
  /** The gateway numbers, in ascending order. */
  readonly numbers: readonly number[];
  /**
   * The number of a gateway that `add gateway` has started, but not yet seen ready. Repeating the
   * command resumes this gateway instead of adding another.
   */
  readonly begun?: number | undefined;
}

const GATEWAY_NAME = /^gateway-([1-9]\d?)$/;

export function gatewayName(number: number): string {
  return `gateway-${number}`;
}

/** Throws `CommandError` if `name` is not the name of a gateway. */
export function gatewayNumber(name: string): number {
  const number = Number(GATEWAY_NAME.exec(name)?.[1]);
  // A name that does not match gives NaN, which fails this test.
  if (number <= GATEWAYS_MAX) return number;
  throw new CommandError(
    `"${name}" is not a gateway: gateways are called gateway-1 to gateway-${GATEWAYS_MAX}`,
  );
}

export function firstGateways(count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}

/** The lowest number that is free. Throws `CommandError` when there is none. */
export function nextGateway(numbers: readonly number[]): number {
  const next = firstGateways(GATEWAYS_MAX).find((number) => !numbers.includes(number));
  if (next !== undefined) return next;
  throw new CommandError(`there are ${GATEWAYS_MAX} gateways already, which is the maximum`);
}

export function withGateway({ numbers, begun }: GatewayList, number: number): GatewayList {
  return { numbers: [...numbers, number].sort((a, b) => a - b), begun };
}

export function withoutGateway({ numbers, begun }: GatewayList, number: number): GatewayList {
  return {
    numbers: numbers.filter((each) => each !== number),
    begun: begun === number ? undefined : begun,
  };
}
