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
  /** The authenticated caller, who becomes the author of the write's revision. */
  readonly principal: string;
  /** Stored with the write's revision. 1 to 1,024 bytes. */
  readonly message?: string | undefined;
  /**
   * At most 255 bytes. Of several commands with the same idempotency key and principal, only one is
   * applied.
   */
  readonly idempotencyKey: string | undefined;
  /**
   * A 53-bit digest of the request. When the idempotency key is used again, the digest tells a
   * retry from a different request.
   */
  readonly digest: number;
  /**
   * The revision of the access rules that allowed the write. Absent if there were no rules. The
   * write is refused if the rules have changed since.
   */
  readonly allowedBy?: number;
  /**
   * The digest of the schemas that the write was validated with (`schema-digest.ts`). Absent if
   * there were no schemas.
   */
  readonly schemas?: number;
  /**
   * An object that all writes of one large request share. The gateway recognises those writes by
   * it, and interleaves them with the writes of other requests. Never leaves the gateway.
   */
  readonly partOf?: object | undefined;
}

/** A write of one key. */
export interface SingleKeyWrite extends Write {
  /** 1..1024 bytes. */
  readonly key: Uint8Array;
  readonly conditions: readonly Condition[];
}
