import { BusConnectError } from './nats-connect.ts';

const TRIES_MAX = 20;

/**
 * Retries a connect whose short timeout expired before the server's first response, which happens
 * on a busy machine.
 */
export async function untilAnswered<Result>(connect: () => Promise<Result>): Promise<Result> {
  for (let tries = 1; ; tries++) {
    try {
      return await connect();
    } catch (error) {
      const isLate = error instanceof BusConnectError && error.message.endsWith('in time)');
      if (!isLate || tries === TRIES_MAX) throw error;
    }
  }
}
