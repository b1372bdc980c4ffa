/**
 * File descriptors of this process: metrics, and a log line when connections take the last ones.
 *
 * Why not by an error: when none is left, libuv accepts a connection and closes it at once, and Node hears nothing of it.
 * But the system always gives the lowest free number. So a connection whose number is next to the limit says that all
 * below are in use, without counting them.
 */
import diagnostics from 'node:diagnostics_channel';
import { type EventLog, rarely } from '@kvstore/lifecycle/logs';
import { listProc, readProc } from '@kvstore/system';
import type { MetricRegistry } from './metric-registry.ts';

/** Each accepted connection of every server in this process. */
const ACCEPTED = 'net.server.socket';
/** Files may take the last numbers, so the line comes a little earlier. */
const MARGIN = 8;

export interface OpenFilesOptions {
  readonly metrics: MetricRegistry;
  readonly log: EventLog;
  /** The limit of this process; undefined where the system does not report. */
  readonly limit?: () => number | undefined;
}

/** Returns the function that stops the watch. */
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
      cause: 'the limit of open files is too low for so many connections',
      remedy: 'raise it: ulimit -n 65536 before the start, or LimitNOFILE of the systemd unit',
    });
  });
  const accepted = (message: unknown): void => {
    const number = descriptorOf(message);
    if (max === undefined || number < max - MARGIN) return;
    // It can be raised while the process runs.
    max = limit();
    if (max !== undefined && number >= max - MARGIN) warn();
  };
  diagnostics.subscribe(ACCEPTED, accepted);
  return () => diagnostics.unsubscribe(ACCEPTED, accepted);
}

/** Node has no public name for it. */
function descriptorOf(message: unknown): number {
  const { socket } = message as { socket?: { _handle?: { fd?: number } | null } };
  return socket?._handle?.fd ?? -1;
}

function openFiles(): number | undefined {
  const descriptors = listProc('self/fd');
  // Less the one that reads the folder.
  return descriptors && descriptors.length - 1;
}

function openFilesMax(): number | undefined {
  const limits = readProc('self/limits')?.toString() ?? '';
  const soft = /^Max open files\s+(\d+)/m.exec(limits)?.[1];
  return soft === undefined ? undefined : Number(soft);
}
