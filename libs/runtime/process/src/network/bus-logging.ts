/** Logs the events of a NATS connection. */
import type { BusEvent } from '@kvstore/bus';
import type { Lanes } from '@kvstore/contract';
import { assertNever } from '@kvstore/std';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { tlsRemedies } from './nats-tls.ts';

export function logBusEvent(log: EventLog, lane: keyof Lanes, event: BusEvent): void {
  switch (event.kind) {
    case 'disconnected':
      log.event('warn', `NATS: disconnected from ${event.server}`, {
        lane,
        cause: 'the nats-server has stopped or is not responding, or the network to it is down',
        remedy: 'none if it reconnects within seconds; otherwise restart the nats-server',
      });
      return;
    case 'reconnecting':
      log.event('warn', 'NATS: reconnecting', {
        lane,
        attempts: event.attempts,
        duration_ms: Math.round(event.forMs),
        ...(event.fault === undefined
          ? { remedy: 'start the nats-server, and check the network connection to it' }
          : { cause: event.fault.message, remedy: tlsRemedies[event.fault.code] }),
      });
      return;
    case 'connected':
      log.event('info', `NATS: connected to ${event.server}`, {
        lane,
        duration_ms: Math.round(event.afterMs),
      });
      return;
    case 'unauthorized':
      log.event('warn', 'NATS: unauthorized', {
        lane,
        cause: event.message,
        remedy: 'give this process the user and password configured for it on the nats-server',
      });
      return;
    case 'unfit':
      log.event('warn', 'NATS: unfit', {
        lane,
        cause: event.message,
        remedy: 'use nats-server 2.9.10 or later, with a max_payload of 1 MiB or more',
      });
      return;
    case 'forbidden':
      log.event('warn', 'NATS: forbidden', {
        lane,
        operation: event.operation,
        subject: event.subject,
        remedy: 'give the user of this process the permissions that deploy/nats/nats.conf lists',
      });
      return;
    case 'slow':
      log.event('warn', 'NATS: slow', {
        lane,
        bytes: event.waitingBytes,
        consequence: 'messages are dropped until the nats-server has read the pending ones',
        remedy: 'check the load on the nats-server, and the network connection to it',
      });
      return;
    case 'server-error':
      log.event('warn', 'NATS: server-error', { lane, cause: event.message });
      return;
    default:
      assertNever(event);
  }
}
