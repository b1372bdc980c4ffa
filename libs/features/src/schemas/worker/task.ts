/** The messages between a gateway and its validation threads. */

export const COMPATIBILITIES = ['backward', 'forward', 'full', 'none'] as const;
export type Compatibility = (typeof COMPATIBILITIES)[number];

/**
 * How a stored schema is interpreted.
 *   1. Release 0.2.0 can enforce the schema. Siblings of a draft 7 `$ref` apply, as they did in
 *      0.2.0.
 *   2. Only later releases can enforce it. Those siblings are ignored, as draft 7 requires.
 *   3. Like 2, but integers of 2^53 and above are exact. Dialects 1 and 2 may have stored them
 *      rounded.
 */
export type Dialect = 1 | 2 | 3;

export interface SchemaSource {
  /** JSON without white space. */
  readonly schema: string;
  readonly dialect: Dialect;
}

export interface Mismatch {
  /** JSON pointer into the value. Empty for the whole value. */
  readonly pointer: string;
  /** A message that begins with the location. It reveals nothing of the value except member names. */
  readonly detail: string;
}

export interface ValidateTask {
  readonly kind: 'validate';
  /** The time limit per value. */
  readonly limitMs: number;
  readonly schemas: readonly SchemaSource[];
  readonly values: Uint8Array<ArrayBuffer>;
  /** Each item has an index into `schemas` and a byte range of `values`. */
  readonly items: readonly {
    readonly schema: number;
    readonly start: number;
    readonly end: number;
  }[];
}

/**
 * One result per item, up to the first item that exceeded its time limit. Undefined means that the
 * value matches.
 */
export type Validated = readonly (Mismatch | 'overrun' | undefined)[];

/** Asks whether a new schema is valid, and compatible with the previous one. */
export interface VetTask {
  readonly kind: 'vet';
  /** The schema text as the user wrote it. */
  readonly schema: string;
  readonly previous?: (SchemaSource & { readonly compatibility: Compatibility }) | undefined;
}

export interface Accepted extends SchemaSource {
  readonly kind: 'accepted';
  readonly warnings: readonly string[];
}

export type Vetted = Accepted | { readonly kind: 'invalid' | 'incompatible'; readonly why: string };

export type Task = ValidateTask | VetTask;
