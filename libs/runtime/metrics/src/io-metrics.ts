/**
 * Metrics for the disk and network IO of a process. Only Linux reports these; elsewhere there are
 * no series.
 */
import { readProc } from '@kvstore/system';
import type { MetricRegistry } from './metric-registry.ts';

export function observeIo(registry: MetricRegistry): void {
  const counter = (name: string, help: string, read: () => number | undefined): void =>
    registry.observedCounter(`process_${name}_bytes_total`, help, read);
  counter('disk_read', 'Bytes that the process has read from disks, excluding cache hits.', () =>
    diskBytes('read_bytes'),
  );
  counter('disk_written', 'Bytes that the process has written to disks.', () =>
    diskBytes('write_bytes'),
  );
  const scope = "by the process's container, or by the whole machine if there is none.";
  counter('network_receive', `Bytes received over IPv4 ${scope}`, () => networkBytes('InOctets'));
  counter('network_transmit', `Bytes sent over IPv4 ${scope}`, () => networkBytes('OutOctets'));
}

function diskBytes(name: string): number | undefined {
  const line = linesOf('self/io').find(([label]) => label === `${name}:`);
  return line && Number(line[1]);
}

/**
 * In the kernel's `netstat` file, the first `IpExt:` line lists the counters' names, and the second
 * their values.
 */
function networkBytes(name: string): number | undefined {
  const [names, values] = linesOf('self/net/netstat').filter(([of]) => of === 'IpExt:');
  const value = values?.[names?.indexOf(name) ?? -1];
  return value === undefined ? undefined : Number(value);
}

function linesOf(path: string): readonly (readonly string[])[] {
  const lines = readProc(path)?.toString().split('\n') ?? [];
  return lines.map((line) => line.split(' '));
}
