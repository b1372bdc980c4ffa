/**
 * Preloaded into every JavaScript thread of a system under load, through `NODE_OPTIONS`; it is plain
 * JavaScript because stripping types would load a compiler into each of them.
 *
 * Each thread listens on a socket named `TID.PROGRAM` in `BENCH_PROBE_DIR`, and does nothing until
 * someone connects. It then greets, and when the other side ends, it answers how many bytes it has
 * allocated on its heap in between. `probes.ts` is the other side.
 */
const { readlinkSync, rmSync } = require('node:fs');
const { createServer } = require('node:net');
const paths = require('node:path');

/** @param {import('node:net').Socket} socket */
function countAllocations(socket) {
  const { GCProfiler, getHeapSpaceStatistics } = require('node:v8');
  const usedNow = () => getHeapSpaceStatistics().map((space) => space.space_used_size);
  const profiler = new GCProfiler();
  profiler.start();
  let used = usedNow();
  socket.write(' ');
  socket.on('error', () => profiler.stop());
  socket.resume().on('end', () => {
    const last = usedNow();
    let bytes = 0;
    for (const { beforeGC, afterGC } of profiler.stop().statistics) {
      bytes += growth(used, usedAt(beforeGC));
      used = usedAt(afterGC);
    }
    socket.end(String(bytes + growth(used, last)));
  });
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
  createServer({ allowHalfOpen: true }, countAllocations).listen(path).unref();
}).unref();
