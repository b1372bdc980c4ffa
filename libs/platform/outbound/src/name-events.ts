/** Broadcasts DNS lookup events from all threads of this process to the thread that reports them. */
import { BroadcastChannel } from 'node:worker_threads';
import type { NameEvent } from './shared-lookups.ts';

const CHANNEL = 'kvstore.names';

export function publishNameEvent(event: NameEvent): void {
  const channel = new BroadcastChannel(CHANNEL);
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a channel is no window
  channel.postMessage(event);
  channel.close();
}

/** The listener stays for the life of the thread, and does not keep it alive. */
export function onNameEvent(listener: (event: NameEvent) => void): void {
  const channel = new BroadcastChannel(CHANNEL);
  channel.addEventListener('message', (message) => listener((message as MessageEvent).data));
  channel.unref();
}
