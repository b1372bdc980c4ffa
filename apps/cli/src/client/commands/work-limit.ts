/**
 * Commands that show and set the work limit: the most work, measured in bytes, that applying one
 * command may take.
 */
import type { ReplyOf } from '@kvstore/client';
import { sizeText } from '@kvstore/std';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import type { Session } from '../session.ts';
import { parseSize } from '../size.ts';

const get: ClientCommand = {
  name: 'work-limit get',
  usage: '',
  operations: ['WorkLimitGet'],
  async run(session) {
    await show(session, await session.kv.call('WorkLimitGet', {}));
  },
};

const set: ClientCommand = {
  name: 'work-limit set',
  usage: 'SIZE',
  operations: ['WorkLimitSet'],
  details:
    'SIZE is 16MB to 2GB. With auto, the limit is derived from the memory of the smallest member.',
  async run(session, { words: [size = ''] }) {
    const request =
      size === 'auto'
        ? { automatic: true }
        : { bytes: parseSize(size, 'SIZE, unless it is auto,') };
    await show(session, await session.kv.call('WorkLimitSet', request));
  },
};

export const workLimitCommands: readonly ClientCommand[] = [get, set];

async function show({ output }: Session, { limit = {} }: ReplyOf<'WorkLimitGet'>): Promise<void> {
  const readable = {
    limit: sizeText(limit.bytes ?? 0),
    automatic: limit.automatic ?? false,
    safe_limit: sizeText(limit.safe_bytes ?? 0),
    smallest_member: limit.smallest_member,
    memory: sizeText(limit.memory_bytes ?? 0),
  };
  await output.printDocument(output.isJson ? { ...limit } : readable);
  if (limit.warning) notice(`warning: ${limit.warning}`);
}
