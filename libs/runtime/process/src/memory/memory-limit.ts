/** The memory limit of this process: its container's (cgroup), or the machine's. */
import { totalmem } from 'node:os';
import { containerMemoryBytes } from '@kvstore/system';

export function memoryLimitBytes(): number {
  return Math.min(containerMemoryBytes() ?? Infinity, totalmem());
}
