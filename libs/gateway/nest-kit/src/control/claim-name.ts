/**
 * Ensures that only one process uses a name, by sending a `hello` request to that name. If a
 * running process answers, it keeps the name. If two start concurrently, the one with the lower
 * random id (`process`) wins.
 *
 * This catches two nodes that were given the same id, which a directory lock cannot detect. A late
 * reply can defeat the check, so Raft's safety does not rely on it: voters are also identified by
 * the disk ids recorded when the cluster was founded.
 */
import {
  type Bus,
  ControlOperation,
  type FrameCodec,
  requestHello,
  type Subjects,
} from '@kvstore/contract';
import { StartError } from '@kvstore/lifecycle';
import type { Self } from './self.ts';

const REPLY_TIMEOUT_MS = 300;

/**
 * Throws `StartError` NAME_IN_USE. This process must already be serving `hello`, so that a process
 * that starts concurrently can find it. A process does not answer its own request.
 */
export async function claimName(
  bus: Bus,
  frames: FrameCodec,
  subjects: Subjects,
  self: Self,
): Promise<void> {
  const subject = subjects.control(self.role, self.name, ControlOperation.hello);
  const other = await requestHello(bus, frames, subject, self.process, REPLY_TIMEOUT_MS);
  if (other !== undefined && (other.running || other.process < self.process)) {
    throw new StartError(
      'NAME_IN_USE',
      `another ${self.role} process runs as ${self.name} in this cluster`,
      'Give each member and each gateway a unique name, or stop the other process.',
    );
  }
  // From now on, this process answers `hello` as running.
  self.markRunning();
}
