/**
 * Preloaded into every JavaScript thread of a system under load, through `NODE_OPTIONS`; it is plain
 * JavaScript because stripping types would load a compiler into each of them.
 *
 * Each thread listens on a socket named `TID.PROGRAM` in `BENCH_PROBE_DIR`, and does nothing until
 * someone connects and names a counter. It starts that counter and greets. When the other side ends,
 * it answers with the count in JSON. `probes.ts` is the other side.
 */
const { readlinkSync, rmSync } = require('node:fs');
const { createServer } = require('node:net');
const paths = require('node:path');

/** @param {import('node:net').Socket} socket */
function serve(socket) {
  socket.once('data', (name) => {
    const stop = String(name) === 'calls' ? countCalls() : countAllocations();
    const answer = () => {
      socket.off('end', answer).off('close', answer);
      socket.end(JSON.stringify(stop()));
    };
    socket.on('end', answer).on('close', answer).write(' ');
  });
  socket.on('error', () => socket.destroy());
}

/** Counts the calls of each function that runs. V8 discards its optimized code for that. */
function countCalls() {
  const { Session } = require('node:inspector');
  const session = new Session();
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.startPreciseCoverage', { callCount: true });
  return () => {
    /** @type {number[]} */
    let calls = [];
    // A session of the same thread answers before `post` returns.
    session.post('Profiler.takePreciseCoverage', (error, coverage) => {
      if (error) throw error;
      const functions = coverage.result.flatMap((script) => script.functions);
      calls = functions.map(({ ranges }) => ranges[0]?.count ?? 0).filter((count) => count > 0);
    });
    session.disconnect();
    return calls;
  };
}

/** Counts the bytes that are allocated on the heap. */
function countAllocations() {
  const { GCProfiler, getHeapSpaceStatistics } = require('node:v8');
  const usedNow = () => getHeapSpaceStatistics().map((space) => space.space_used_size);
  const profiler = new GCProfiler();
  profiler.start();
  let used = usedNow();
  return () => {
    const last = usedNow();
    let bytes = 0;
    for (const { beforeGC, afterGC } of profiler.stop().statistics) {
      bytes += growth(used, usedAt(beforeGC));
      used = usedAt(afterGC);
    }
    return bytes + growth(used, last);
  };
}

/** @param {import('node:v8').GCProfilerResult['statistics'][number]['afterGC']} moment */
function usedAt(moment) {
  return moment.heapSpaceStatistics.map((space) => space.spaceUsedSize);
}

/**
 * Space by space, because the old one also shrinks between two collections, while it is swept.
 * @param {number[]} before
 * @param {number[]} after
 */
function growth(before, after) {
  return after.reduce((sum, size, space) => sum + Math.max(0, size - (before[space] ?? 0)), 0);
}

// Why later: a worker learns its program after the preloads have run.
setImmediate(() => {
  const tid = paths.basename(readlinkSync('/proc/thread-self'));
  const { dir, name } = paths.parse(process.argv[1] ?? '');
  const program = name === 'main' ? paths.basename(dir) : name;
  const path = paths.join(process.env['BENCH_PROBE_DIR'] ?? '', `${tid}.${program}`);
  // A process that re-executes itself keeps its id.
  rmSync(path, { force: true });
  createServer({ allowHalfOpen: true }, serve).listen(path).unref();
}).unref();
