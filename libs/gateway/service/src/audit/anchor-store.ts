/**
 * Stores the anchors of the audit log (checkpoints of its hash chain) in the cluster, as one
 * definition per gateway. The `AuditAnchors` operation lists them.
 */
import type { Anchor, AnchorStore } from '@kvstore/audit';
import { Definitions, type KvCluster } from '@kvstore/cluster-client';
import { isFailure, orThrow } from '@kvstore/contract';
import { AUDIT_ANCHORS_KIND } from '@kvstore/state-machine';
import type { Handler } from '../operations/operation.ts';

const TIMEOUT_MS = 10_000;

/** `client` acts for the gateway itself, not for a caller. */
export function anchorStore(client: KvCluster): AnchorStore {
  const definitions = new Definitions(client, 'audit');
  return {
    async list() {
      const found = orThrow(await definitions.list(AUDIT_ANCHORS_KIND, TIMEOUT_MS));
      return found.map(({ id, version, changedAt, body }) => ({
        gateway: id.name,
        version,
        changedAt,
        anchors: anchorsIn(body),
      }));
    },
    async set(gateway, version, anchors) {
      const id = { kind: AUDIT_ANCHORS_KIND, namespace: '', name: gateway };
      orThrow(
        await (anchors === undefined
          ? definitions.delete(id, version, TIMEOUT_MS)
          : definitions.set(id, Buffer.from(JSON.stringify(anchors)), version, TIMEOUT_MS)),
      );
    },
  };
}

export const auditAnchors: Handler<'AuditAnchors'> = async (_request, context) => {
  const { client, principal, timeoutMs } = context;
  const found = await new Definitions(client, principal).list(AUDIT_ANCHORS_KIND, timeoutMs);
  if (isFailure(found)) return found;
  return { anchors: found.flatMap(({ body }) => anchorsIn(body)) };
};

function anchorsIn(body: Uint8Array): readonly Anchor[] {
  return JSON.parse(Buffer.from(body).toString()) as Anchor[];
}
