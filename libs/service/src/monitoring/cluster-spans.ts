/**
 * The spans of what a traced request asks of the cluster.
 *
 * Leader and storage tell durations, not times, so no two clocks are compared. Their spans are placed within that of the write,
 * and what is left of it is shared evenly by the three ways between the processes.
 */
import type { CallTracer, WriteTiming } from '@kvstore/cluster-client';
import type { Trace, Tracer } from '@kvstore/tracing';

/** A request may ask thousands of times, as a long listing does. */
const CALLS_MAX = 64;
const WAYS = 3;

export function clusterTracer(tracer: Tracer): CallTracer {
  const calls = new WeakMap<Trace, number>();
  const current = (): Trace | undefined => {
    const trace = tracer.current;
    if (trace === undefined) return undefined;
    const count = (calls.get(trace) ?? 0) + 1;
    calls.set(trace, count);
    return count <= CALLS_MAX ? trace : undefined;
  };
  return {
    ofWrite() {
      const trace = current();
      return trace && ((way) => addWrite(trace, way));
    },
    ofRead(consistency) {
      const trace = current();
      if (trace === undefined) return undefined;
      const startMs = performance.now();
      const attributes = { 'kvstore.consistency': consistency };
      return () =>
        trace.add({ name: 'cluster read', startMs, endMs: performance.now(), attributes });
    },
  };
}

export function addWrite(trace: Pick<Trace, 'add'>, way: WriteTiming): void {
  const { queuedMs, answeredMs, sent, committed, home, commit, apply } = way;
  const firstMs = Math.min(sent?.firstMs ?? answeredMs, answeredMs);
  trace.add({ name: 'gateway batch', startMs: queuedMs, endMs: firstMs, attributes: {} });
  if (sent === undefined) return;
  const write = trace.add({
    name: 'cluster write',
    startMs: firstMs,
    endMs: answeredMs,
    attributes: { 'kvstore.attempts': sent.attempts, 'kvstore.log.index': committed?.index },
  });
  const part = (name: string, node: string | undefined, startMs: number, ms: number, of = write) =>
    trace.add({ name, startMs, endMs: startMs + ms, attributes: { 'kvstore.node': node } }, of);
  // An earlier attempt may be the one that was committed.
  const knownMs = (commit?.commitMs ?? 0) + (apply?.applyMs ?? 0);
  const sentMs = sent.lastMs + knownMs <= answeredMs ? sent.lastMs : firstMs;
  const roomMs = Math.max(0, answeredMs - sentMs - knownMs);
  // The entry has waited since its first batch, which may be another one.
  const waitMs = Math.min(commit?.waitMs ?? 0, roomMs);
  const wayMs = (roomMs - waitMs) / WAYS;
  if (commit !== undefined) {
    const { commitMs, syncMs } = commit;
    const { leader } = committed ?? {};
    const id = part('consensus commit', leader, sentMs + wayMs, waitMs + commitMs);
    const proposedMs = sentMs + wayMs + waitMs;
    if (syncMs !== undefined) part('consensus fsync', leader, proposedMs, syncMs, id);
    part('consensus quorum', leader, proposedMs, commitMs, id);
  }
  if (apply !== undefined) {
    part('storage apply', home, answeredMs - wayMs - apply.applyMs, apply.applyMs);
  }
}
