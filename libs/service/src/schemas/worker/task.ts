/** The messages between a gateway and its validation threads. */

export const COMPATIBILITIES = ['backward', 'forward', 'full', 'none'] as const;
export type Compatibility = (typeof COMPATIBILITIES)[number];

export interface Mismatch {
  /** JSON pointer into the value. Empty: the whole value. */
  readonly pointer: string;
  /** Begins with the place. It has no part of the value but the names of members. */
  readonly detail: string;
}

export interface ValidateTask {
  readonly kind: 'validate';
  /** For each value. */
  readonly limitMs: number;
  readonly schemas: readonly string[];
  readonly values: Uint8Array<ArrayBuffer>;
  /** Each is a position in `schemas` and a part of `values`. */
  readonly items: readonly {
    readonly schema: number;
    readonly start: number;
    readonly end: number;
  }[];
}

/** For the first items, up to one that has overrun its limit. Undefined: it matches. */
export type Validated = readonly (Mismatch | 'overrun' | undefined)[];

export interface VetTask {
  readonly kind: 'vet';
  /** As the user has written it. */
  readonly schema: string;
  readonly previous?:
    { readonly schema: string; readonly compatibility: Compatibility } | undefined;
}

export type Vetted =
  /** `schema` has no white space. */
  | { readonly kind: 'accepted'; readonly schema: string }
  | { readonly kind: 'invalid' | 'incompatible'; readonly why: string };

export type Task = ValidateTask | VetTask;
