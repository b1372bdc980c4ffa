/**
 * Tracks whether a pull sink has a reader. A pull sink sends nothing by itself: a client, the
 * reader, asks it for changes. A cursor that stands still does not prove that the reader is gone,
 * because it also stands still when nothing is written. So the time of the last read is stored with
 * the sink, at most once a minute.
 */
import type { FoundDefinition } from '@kvstore/state-machine';
import { decodeSink, encodeSink, PULL, type Sink, type SinkRequest } from '../../feed/api/index.ts';
import { isHoldName } from '../../feed/apply/index.ts';

const RECORD_EVERY_MS = 60_000;
/**
 * A sink counts as unread after this long. The stored read time may be a minute old, a request may
 * wait for a minute, and the reader gets a minute for processing.
 */
const UNREAD_AFTER_MS = 180_000;

/**
 * Stores the time of a read. If that write is rejected, for example on a full disk, the read still
 * succeeds and the next read retries.
 */
export async function recordRead(found: FoundDefinition, sinkRequest: SinkRequest): Promise<void> {
  const sink = decodeSink(found);
  const nowMs = sinkRequest.logTimeMs;
  // `Math.abs` ensures that a stored time far in the future is replaced too.
  if (Math.abs(nowMs - (sink.readAt ?? 0)) < RECORD_EVERY_MS) return;
  const body = encodeSink({ ...sink, readAt: nowMs });
  // The write's timeout is a quarter of the request's remaining time, which leaves the rest for the
  // read.
  await sinkRequest.unguardedDefinitions.set(
    found.id,
    body,
    found.version,
    Math.ceil(sinkRequest.leftMs / 4),
  );
}

/**
 * Returns a warning for a pull sink that has no reader. Returns undefined if the sink has a reader
 * or needs none, such as a sink that retains history for a standby.
 */
export function noReaderWarning(
  name: string,
  { settings, readAt = 0 }: Sink,
  logTimeMs: number,
): string | undefined {
  if (settings.destination !== PULL || isHoldName(name)) return undefined;
  if (logTimeMs - readAt < UNREAD_AFTER_MS) return undefined;
  return 'No reader has asked for its changes lately. Start its reader, or remove the sink: it keeps history from being compacted.';
}
