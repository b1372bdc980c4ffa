/** The messages between a gateway and its validation threads. */

export const COMPATIBILITIES = ['backward', 'forward', 'full', 'none'] as const;
export type Compatibility = (typeof COMPATIBILITIES)[number];

/**
 * 1: version 0.2.0 can enforce the schema, and keywords beside a `$ref` of draft 7 apply, as they did there.
 * 2: only later versions can, and those keywords are ignored, as draft 7 demands.
 * 3: like 2, and its integers from 2^53 on are exact. In the other dialects they may have been rounded when they were stored.
 */
export type Dialect = 1 | 2 | 3;

export interface SchemaSource {
  /** JSON without white space. */
  readonly schema: string;
  readonly dialect: Dialect;
}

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
  readonly schemas: readonly SchemaSource[];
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
  readonly previous?: (SchemaSource & { readonly compatibility: Compatibility }) | undefined;
}

export interface Accepted extends SchemaSource {
  readonly kind: 'accepted';
  readonly warnings: readonly string[];
}

export type Vetted = Accepted | { readonly kind: 'invalid' | 'incompatible'; readonly why: string };

export type Task = ValidateTask | VetTask;
