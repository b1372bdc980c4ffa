/** Injectors that lose what a node sends. All of them need `relayedNetwork`. */
import type { Injector } from '../fault.ts';
import { Network } from '../network/network.ts';
import type { Silence } from '../network/relay-main.ts';
import { writeSetting } from '../preloaded/settings.ts';
import type { Need } from '../site.ts';
import { nodeOf } from '../victims.ts';

/** Relays between three nodes and one nats-server. */
export const relayedNetwork: Need<Network> = async ({ folder, addFlags, preload, onStop }) => {
  const network = await Network.start();
  onStop(() => network.stop());
  addFlags(network.args);
  preload('variables');
  for (const [node, variables] of network.variables) {
    writeSetting(folder, `variables-${node}`, variables);
  }
  return network;
};

/** Nothing that the victim's node sends arrives, while it still receives from the others. */
export function silence(on: Silence['on']): Injector {
  return async (target) => {
    const network = target.site.provided(relayedNetwork);
    const node = nodeOf(target);
    await network.set({ silence: { node, on } });
    target.note('silent', [node]);
    return async () => {
      await network.set({});
      target.note('heard', [node]);
    };
  };
}
