/**
 * Logs an error if another gateway has the same name. `claimName` misses the conflict if the two
 * cannot reach each other at startup, as when a whole cluster starts at once. Both keep running,
 * because there is no way to tell which is misconfigured.
 */
import {
  type Bus,
  ControlOperation,
  type FrameCodec,
  requestHello,
  type Subjects,
} from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { Backoff, crash, type Timer, type Timers } from '@kvstore/std';
import type { Self } from './self.ts';

export interface NameMonitorOptions {
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly self: Self;
  readonly timers: Timers;
  readonly log: EventLog;
}

const REPLY_TIMEOUT_MS = 1_000;
/** The pause between checks starts at `pauseMsMin` and doubles up to `pauseMsMax`. */
const CHECKS = { pauseMsMin: 500, pauseMsMax: 60_000 };

/** Returns a function that stops the monitor. */
export function monitorGatewayName(options: NameMonitorOptions): () => void {
  const { bus, frames, subjects, self, timers, log } = options;
  const subject = subjects.control(self.role, self.name, ControlOperation.hello);
  let timer: Timer | undefined;
  const backoff = new Backoff(CHECKS);
  const scheduleCheck = (): void => {
    timer = timers.after(backoff.nextMs(), () => {
      scheduleCheck();
      checkName().catch(crash);
    });
  };
  const checkName = async (): Promise<void> => {
    // Send a request to this gateway's own name. A process ignores its own request, so any answer
    // comes from another gateway. `running` is false while that gateway is still claiming the name.
    const other = await requestHello(bus, frames, subject, self.process, REPLY_TIMEOUT_MS);
    if (other?.running !== true) return;
    log.event('error', `another gateway runs as ${self.name} in this cluster`, {
      code: 'NAME_IN_USE',
      consequence:
        'each receives replies meant for the other: writes time out, or a node stays unready',
      remedy: 'restart one of them with a unique gateway_name',
    });
  };
  scheduleCheck();
  return () => timer?.cancel();
}
