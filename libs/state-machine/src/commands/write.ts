/** Fields and conditions that writes of user data share. */
import type { Revision } from '@kvstore/std';

/**
 * Conditions are evaluated against the state before the command. All must hold, or the command has
 * no effect.
 */
export type Condition =
  /** The key's mod revision is one of these. */
  | { readonly kind: 'mod-revision-in'; readonly revisions: readonly Revision[] }
  /** The key's mod revision is none of these. Also true for a missing key. */
  | { readonly kind: 'mod-revision-not-in'; readonly revisions: readonly Revision[] }
  | { readonly kind: 'version-is'; readonly version: number }
  | { readonly kind: 'exists' }
  | { readonly kind: 'absent' };

export interface Tag {
  readonly name: string;
  readonly value: string;
}

/** Fields of every write of user data. */
export interface Write {
  readonly namespace: string;
  readonly principal: string;
  /**
   * At most 255 bytes. Of several commands with the same key and principal, only one is applied.
   */
  readonly idempotencyKey: string | undefined;
  /** 53-bit digest of the request. It is compared when the idempotency key is used again. */
  readonly digest: number;
  /** Revision of the access rules that allowed it. Absent: there were none. */
  readonly allowedBy?: number;
  /** Digest of the schemas that it was validated with (`schema-digest.ts`). Absent: there were none. */
  readonly schemas?: number;
  /** Only in the gateway: identifies a request with many writes, which take turns with those of others. */
  readonly partOf?: object;
}

/** A write of one key. */
export interface OnKey extends Write {
  /** 1..1024 bytes. */
  readonly key: Uint8Array;
  readonly conditions: readonly Condition[];
}
