/**
 * Authenticates the frames on one link (ADR 35).
 *
 * A tag is a secret value that takes the place of the MAC at the end of a frame. A process may have
 * a "local tag", which it appends to the frames that it creates. Without a local tag, its frames
 * already carry a MAC, and pass unchanged.
 *
 * The two ends of a TLS link may also agree on a "link tag" in their handshake. The sender then
 * replaces its local tag with the link tag, and the receiver replaces the link tag with its own
 * local tag. On a link without a link tag, the sender replaces its local tag with a real MAC.
 *
 * Invariants
 *   1. The local tag never leaves the process, and the link tag never leaves its TLS session.
 *   2. A payload passes unchanged unless it ends with the local tag (when sent) or the link tag
 *      (when received). So a link does not vouch for a frame that arrived with a MAC, valid or not.
 *   3. A message is not changed by sending it: it may be sent again over the fallback bus.
 */
import { endsWithTag, type FrameIdentity, frameSigner } from '@kvstore/contract';
import { encodeMessage, type LinkMessage } from './link-wire.ts';

export interface LinkFrames {
  /** Returns the buffers to write. */
  encode(message: LinkMessage): readonly Uint8Array[];
  /** Prepares a received payload, in place, for the codecs of this process. */
  accept(payload: Uint8Array): void;
}

export function linkFrames(
  { secret, localTag }: Pick<FrameIdentity, 'secret' | 'localTag'>,
  linkTag: Uint8Array | undefined,
): LinkFrames {
  if (localTag === undefined) return { encode: encodeMessage, accept: () => undefined };
  if (linkTag === undefined) {
    const sign = frameSigner(secret, localTag);
    return {
      encode: ({ subject, payload }) => encodeMessage({ subject, payload: sign(payload) }),
      accept: () => undefined,
    };
  }
  return {
    encode: (message) =>
      encodeMessage(message, endsWithTag(message.payload, localTag) ? linkTag : undefined),
    accept: (payload) => {
      if (endsWithTag(payload, linkTag)) payload.set(localTag, payload.length - localTag.length);
    },
  };
}
