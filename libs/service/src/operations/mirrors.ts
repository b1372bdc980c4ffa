/** The operations of mirrors. Their code is loaded with the first request. */
import type { Handlers } from './operation.ts';

const mirrors = () => import('../mirrors/mirror-handlers.ts');

export const mirrorHandlers = {
  MirrorStatus: async (...call) => (await mirrors()).status(...call),
  MirrorFollow: async (...call) => (await mirrors()).followPeer(...call),
  MirrorPromote: async (...call) => (await mirrors()).promoteStore(...call),
  MirrorDemote: async (...call) => (await mirrors()).demoteStore(...call),
  MirrorRead: async (...call) => (await mirrors()).read(...call),
} satisfies Pick<Handlers, Extract<keyof Handlers, `Mirror${string}`>>;
