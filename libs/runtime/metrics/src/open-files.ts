/**
 * Exports file descriptor metrics, and logs an error when connections use up the last descriptors.
 *
 * There is no exception to catch: when no descriptor is left, libuv accepts a connection and closes
 * it at once, and Node is never notified. But the system gives each new descriptor the lowest free
 * number. So a connection whose number is near the limit shows that all lower numbers are in use,
 * without counting them.
 */
import diagnostics from 'node:diagnostics_channel';
import { type EventLog, rarely } from '@kvstore/lifecycle/logs';
import { descriptorOf, listProc, openFilesMax } from '@kvstore/system';
import type { MetricRegistry } from './metric-registry.ts';

/** The diagnostics channel that reports each connection accepted by any server in this process. */
const ACCEPTED = 'net.server.socket';
/** Warn this many descriptors before the limit, because files may take the last ones. */
const MARGIN = 8;

export interface OpenFilesOptions {
  readonly metrics: MetricRegistry;
  readonly log: EventLog;
  /** Returns the process's limit of open files, or undefined if the system does not report it. */
  readonly limit?: () => number | undefined;
}

/** Returns the function that stops the monitor. */
export function monitorOpenFiles({
  metrics,
  log,
  limit = openFilesMax,
}: OpenFilesOptions): () => void {
  metrics.gauge('process_open_fds', 'Open file descriptors.', openFiles);
  metrics.gauge('process_max_fds', 'Limit of open file descriptors.', limit);
  let max = limit();
  if (max === undefined) return () => undefined;
  const warn = rarely(() => {
    log.event('error', `all ${max} file descriptors are in use: further connections are reset`, {
      cause: 'the limit of open files is too low for this many connections',
      remedy: 'raise it: ulimit -n 65536 before starting, or LimitNOFILE in the systemd unit',
    });
  });
  const onAccepted = (message: unknown): void => {
    const descriptor = descriptorOf((message as { readonly socket: object }).socket);
    if (max === undefined || descriptor < max - MARGIN) return;
    // Read the limit again, because it can be raised while the process runs.
    max = limit();
    if (max !== undefined && descriptor >= max - MARGIN) warn();
  };
  diagnostics.subscribe(ACCEPTED, onAccepted);
  return () => diagnostics.unsubscribe(ACCEPTED, onAccepted);
}

function openFiles(): number | undefined {
  const descriptors = listProc('self/fd');
  // Subtract the descriptor used to list the directory.
  return descriptors && descriptors.length - 1;
}
