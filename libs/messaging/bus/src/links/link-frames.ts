/**
 * Authenticates the frames on one link (ADR 35).
 *
 * A frame normally ends with a MAC, which proves that its sender has the cluster secret. Computing
 * one for every frame is costly. Where outsiders cannot see the bytes, a fixed secret value (a
 * "tag") takes the MAC's place:
 *   - The local tag is valid inside one process, which ends the frames that it creates with it.
 *   - The link tag is valid on one TLS link, if both ends agree on it in their handshake.
 *
 *   tags available   on sending             on receiving
 *   no local tag     unchanged (has a MAC)  unchanged
 *   local tag only   local tag → MAC        unchanged
 *   both             local tag → link tag   link tag → local tag
 *
 * Invariants
 *   1. The local tag never leaves the process, and the link tag never leaves its TLS session.
 *   2. A payload passes unchanged unless it ends with the local tag (when sent) or the link tag
 *      (when received). So a link does not vouch for a frame that arrived with a MAC, valid or not.
 *   3. A message is not changed by sending it: it may be sent again over the fallback bus.
 */
import { endsWithTag, type FrameIdentity, frameSigner } from '@kvstore/contract';
import { type ByteParts, joinParts } from '@kvstore/std';
import { encodeMessage, type OutgoingMessage } from './link-wire.ts';

export interface LinkFrames {
  /** Returns the buffers to write. */
  encode(message: OutgoingMessage): readonly Uint8Array[];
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
      encode: ({ subject, payload }) =>
        encodeMessage({ subject, payload: sign(joinParts(payload)) }),
      accept: () => undefined,
    };
  }
  return {
    encode: ({ subject, payload: bytes }) => {
      // Other parts are joined, so that a tag across two of them is replaced too (invariant 1).
      const payload = endsWithTag(lastPartOf(bytes), localTag) ? bytes : joinParts(bytes);
      const tag = endsWithTag(lastPartOf(payload), localTag) ? linkTag : undefined;
      return encodeMessage({ subject, payload }, tag);
    },
    accept: (payload) => {
      if (endsWithTag(payload, linkTag)) payload.set(localTag, payload.length - localTag.length);
    },
  };
}

function lastPartOf(bytes: ByteParts): Uint8Array {
  return ArrayBuffer.isView(bytes) ? bytes : (bytes.at(-1) as Uint8Array);
}
