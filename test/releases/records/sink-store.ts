/**
 * A node that was killed while its two sinks had a backlog. The folder also has the data of the nats-server that receives
 * one of them.
 */
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { Member } from '../../support/member.ts';
import { jetstreamReceiver } from '../../support/peers/broker-receivers.ts';
import { type Receiver, webhookReceiver } from '../../support/peers/sink-receiver.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { senderTo } from './every-record.ts';

/** That many changes were delivered, and as many again are in the backlog. */
export const CHANGES = 20;

export interface SinkStore {
  readonly timeMs: number;
  /** The ids of the events that the webhook has received. */
  readonly delivered: readonly string[];
}

export async function startReceivers(dataDir: string, hookFolder: string) {
  const hook = await webhookReceiver(hookFolder);
  const stream = await jetstreamReceiver(join(dataDir, 'receiver'));
  const destinations = [
    { name: 'hook', ...hook.destination },
    { name: 'stream', ...stream.destination },
  ];
  return { hook, stream, env: { KVSTORE_SINK_DESTINATIONS: JSON.stringify(destinations) } };
}

export async function idsAt(receiver: Receiver): Promise<string[]> {
  return (await receiver.received()).map((json) => (JSON.parse(json) as { id: string }).id);
}

export async function writeChanges(rest: string): Promise<void> {
  for (let n = 0; n < CHANGES; n++) {
    await senderTo(rest)('PUT', `keys/key-${n % 3}`, { body: `${n}`, login: null });
  }
}

export async function recordSinkStore(build: string, dataDir: string): Promise<SinkStore> {
  const hookFolder = temporaryDirectory();
  const { hook, stream, env } = await startReceivers(dataDir, hookFolder.path);
  try {
    const node = await Member.start({ dataDir, build, env });
    for (const name of ['hook', 'stream']) {
      const json = { destination: name };
      await senderTo(node.rest)('PUT', `admin/sinks/${name}`, { json, login: null });
    }
    await writeChanges(node.rest);
    for (const receiver of [hook, stream]) {
      const hasAll = async () => new Set(await idsAt(receiver)).size === CHANGES;
      await eventually('the events have arrived', hasAll);
    }
    await Promise.all([hook.kill(), stream.kill()]);
    await writeChanges(node.rest);
    await node.kill();
    return { timeMs: Date.now(), delivered: await idsAt(hook) };
  } finally {
    await Promise.all([hook.close(), stream.close()]);
    hookFolder.remove();
  }
}
