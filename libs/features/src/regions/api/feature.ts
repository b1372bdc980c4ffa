/** Mirrors, failover and active-active namespaces in the public API. */
import {
  activeHandlers,
  type ApiFeature,
  type ApiHooks,
  checkingRetries,
  failoverStatus,
  mirrorHandlers,
} from '@kvstore/service';

export const regionsApi = {
  handlers: { ...mirrorHandlers, ...activeHandlers, FailoverStatus: failoverStatus },
  // Every gateway of the other region asks for it once a second.
  traits: { FailoverStatus: { audit: { isRoutine: true } } },
  status: (_nodes, { identity }) => ({
    mirror: identity.mirror?.follower.document ?? null,
    failover: identity.failover?.summary ?? null,
    active: identity.mirror?.follower.active.documents ?? [],
  }),
  open({ identity: { mirror } }): ApiHooks {
    if (mirror === undefined) return {};
    return {
      wrapHandler: checkingRetries,
      wrapEndpoint: (endpoint) => (call) => {
        const { ageMs } = mirror.follower;
        if (ageMs !== undefined) call.setMirrorAge?.(Math.ceil(ageMs / 1_000));
        return endpoint(call);
      },
    };
  },
} satisfies ApiFeature;
