/** `Invite`: admits a new node to a cluster whose nodes connect to each other directly. */
import type { RequestOf } from '@kvstore/api';
import { conditionFailed, type Failure, isFailure } from '@kvstore/contract';
import { sealSecret } from '@kvstore/process';
import { readAccess } from './access.ts';
import { refuseField } from '../fields.ts';
import type { OperationContext } from '../operation.ts';

/** Returns an invitation, in which the cluster secret is encrypted with the caller's public key. */
export async function invite(
  { public_key: publicKey }: RequestOf<'Invite'>,
  { client, identity, timeoutMs }: OperationContext,
) {
  // The cluster secret gives full control, so the caller must have the permission `cluster:access`.
  // Reading the access rules checks that permission. The rules themselves are not used.
  const allowed = await readAccess({ client }, timeoutMs);
  if (isFailure(allowed)) return allowed;
  // Validate the public key by encrypting an empty secret with it. Do so before `identity.invite`,
  // which restarts a standalone node as the first member of a cluster. An invalid request must not
  // cause that restart.
  if (sealSecret(publicKey, new Uint8Array(0)) === undefined) {
    return refuseField('public_key', 'must be an X25519 key, as SubjectPublicKeyInfo in base64');
  }
  const invitation = (await identity.invite?.()) ?? cannotInvite();
  if (isFailure(invitation)) return invitation;
  const { node, inviter, peers, secret } = invitation;
  // The public key was validated above, so the fallback to an empty string only satisfies the type.
  const sealed = sealSecret(publicKey, secret) ?? '';
  return { node, inviter, peers, cluster: identity.cluster, sealed_secret: sealed };
}

function cannotInvite(): Failure {
  const detail =
    'Only nodes that `kvstore start` runs can admit other nodes. Use `kvstore cluster add` to add a node to a local cluster on the same machine, or `kvstore configure` for other machines.';
  return conditionFailed('not-configured', detail);
}
