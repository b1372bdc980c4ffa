/**
 * Builds the spans for the cluster calls of a traced request.
 *
 * The leader and the storage report durations, not times, so no two clocks are compared. Their
 * spans are placed within the span of the write, and the remaining time is divided evenly among the
 * three hops: gateway to leader, leader to storage, and storage to gateway.
 *
 *   | gateway batch | cluster write                                             |
 *                   | hop | consensus commit        | hop | storage apply | hop |
 *                         | wait | consensus quorum |
 *
 * "Hop" and "wait" (for the entry to be proposed) are gaps, not spans. The span `consensus fsync`
 * begins together with `consensus quorum`.
 */
import type { CallTracer, WriteTiming } from '@kvstore/cluster-client';
import type { Trace, Tracer } from '@kvstore/tracing';

/** Limits the spans of a trace: a long listing may call the cluster thousands of times. */
const CALLS_MAX = 64;
const HOPS = 3;

export function clusterTracer(tracer: Tracer): CallTracer {
  const callCounts = new WeakMap<Trace, number>();
  // Counts a call in the current trace, and returns that trace. Returns undefined if there is no
  // trace, or it has too many calls.
  const countCallInTrace = (): Trace | undefined => {
    const trace = tracer.current;
    if (trace === undefined) return undefined;
    const count = (callCounts.get(trace) ?? 0) + 1;
    callCounts.set(trace, count);
    return count <= CALLS_MAX ? trace : undefined;
  };
  return {
    traceWrite() {
      const trace = countCallInTrace();
      return trace && ((timing) => addWriteSpans(trace, timing));
    },
    traceRead(consistency) {
      const trace = countCallInTrace();
      if (trace === undefined) return undefined;
      const startMs = performance.now();
      const attributes = { 'kvstore.consistency': consistency };
      return () =>
        trace.addSpan({ name: 'cluster read', startMs, endMs: performance.now(), attributes });
    },
  };
}

/**
 * Adds the spans of one write. In `timing`, `queuedMs`, `answeredMs` and `sent` have times on the
 * gateway's clock. `commit` has the durations that the leader reported (its `commitMs` is the span
 * `consensus quorum`, without the wait), and `apply` the duration that the storage `home` reported.
 * `committed` names the leader and the log index.
 */
export function addWriteSpans(trace: Pick<Trace, 'addSpan'>, timing: WriteTiming): void {
  const { queuedMs, answeredMs, sent, committed, home, commit, apply } = timing;
  const firstSentMs = Math.min(sent?.firstMs ?? answeredMs, answeredMs);
  trace.addSpan({ name: 'gateway batch', startMs: queuedMs, endMs: firstSentMs, attributes: {} });
  if (sent === undefined) return;
  const writeSpanId = trace.addSpan({
    name: 'cluster write',
    startMs: firstSentMs,
    endMs: answeredMs,
    attributes: { 'kvstore.attempts': sent.attempts, 'kvstore.log.index': committed?.index },
  });
  const addNodeSpan = (
    name: string,
    node: string | undefined,
    startMs: number,
    durationMs: number,
    parent = writeSpanId,
  ) =>
    trace.addSpan(
      { name, startMs, endMs: startMs + durationMs, attributes: { 'kvstore.node': node } },
      parent,
    );
  // The write may have been sent several times. Assume that the last attempt was committed. If the
  // reported durations exceed the time from that attempt to the answer, an earlier attempt was
  // committed, so start from the first attempt.
  const reportedDurationMs = (commit?.commitMs ?? 0) + (apply?.applyMs ?? 0);
  const fitsAfterLastAttempt = sent.lastMs + reportedDurationMs <= answeredMs;
  const sentMs = fitsAfterLastAttempt ? sent.lastMs : firstSentMs;
  const unexplainedMs = Math.max(0, answeredMs - sentMs - reportedDurationMs);
  // The leader reports how long the entry's first batch waited to be proposed. This write's batch
  // may have arrived later, so the wait is capped.
  const waitMs = Math.min(commit?.waitMs ?? 0, unexplainedMs);
  const hopMs = (unexplainedMs - waitMs) / HOPS;
  if (commit !== undefined) {
    const { commitMs, syncMs } = commit;
    const { leader } = committed ?? {};
    const commitSpanId = addNodeSpan('consensus commit', leader, sentMs + hopMs, waitMs + commitMs);
    const proposedMs = sentMs + hopMs + waitMs;
    if (syncMs !== undefined)
      addNodeSpan('consensus fsync', leader, proposedMs, syncMs, commitSpanId);
    addNodeSpan('consensus quorum', leader, proposedMs, commitMs, commitSpanId);
  }
  if (apply !== undefined) {
    addNodeSpan('storage apply', home, answeredMs - hopMs - apply.applyMs, apply.applyMs);
  }
}
