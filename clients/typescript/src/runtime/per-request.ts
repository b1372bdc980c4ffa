/**
 * Gives each request of workerd (Cloudflare Workers) its own state. There, timers, sockets and
 * fetches belong to the request that has started them, and stop without notice when it ends. So a
 * request must never wait for the work of another.
 *
 * workerd does not name the current request. But an I/O object throws in every request except its
 * own, so an unused socket identifies one. Throwing is slow, so only busy requests are remembered.
 */
import { nowMs } from './clock.ts';

interface Scope<State> {
  readonly state: State;
  readonly socket: UnusedSocket;
  usedAt: number;
}

interface UnusedSocket {
  readonly readyState: number;
}

interface Engine {
  readonly WebSocketPair?: new () => { readonly 0: UnusedSocket };
}

/** The state of a cancelled request never becomes idle, and is forgotten after this time. */
const UNUSED_MS_MAX = 60_000;

/** Returns the function that gets the state of the current request. Other runtimes have one state. */
export function perRequest<State>(
  create: () => State,
  isIdle: (state: State) => boolean,
): () => State {
  const shared = create();
  const { WebSocketPair } = globalThis as Engine;
  if (WebSocketPair === undefined) return () => shared;
  /** The last one that was used comes first. */
  let scopes: Scope<State>[] = [];
  return () => {
    let scope = scopes.find(({ socket }) => ifAllowed(() => socket.readyState) !== undefined);
    if (scope === undefined) {
      const socket = ifAllowed(() => new WebSocketPair()[0]);
      // A module is being loaded, outside of any request.
      if (socket === undefined) return shared;
      scope = { state: create(), socket, usedAt: 0 };
    }
    const now = nowMs();
    const isBusy = ({ state, usedAt }: Scope<State>) =>
      !isIdle(state) && now - usedAt < UNUSED_MS_MAX;
    scope.usedAt = now;
    scopes = [scope, ...scopes.filter((other) => other !== scope && isBusy(other))];
    return scope.state;
  };
}

function ifAllowed<Result>(io: () => Result): Result | undefined {
  try {
    return io();
  } catch {
    return undefined;
  }
}
