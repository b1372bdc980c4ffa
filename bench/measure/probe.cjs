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
  const { GCProfiler, getHeapStatistics } = require('node:v8');
  const profiler = new GCProfiler();
  profiler.start();
  const usedBefore = getHeapStatistics().used_heap_size;
  socket.write(' ');
  socket.on('error', () => profiler.stop());
  socket.resume().on('end', () => {
    let bytes = getHeapStatistics().used_heap_size - usedBefore;
    for (const { beforeGC, afterGC } of profiler.stop().statistics) {
      bytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
    }
    socket.end(String(bytes));
  });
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
