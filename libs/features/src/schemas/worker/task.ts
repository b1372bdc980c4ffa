/** The messages between a gateway and its validation threads. */

export const COMPATIBILITIES = ['backward', 'forward', 'full', 'none'] as const;
export type Compatibility = (typeof COMPATIBILITIES)[number];

/**
 * The version of the rules by which a stored JSON Schema is interpreted.
 *   1. Only in stored data: keywords next to a `$ref` apply even in a schema of draft 7.
 *   2. In a schema of draft 7, keywords next to a `$ref` are ignored, as that draft requires.
 *   3. Like 2, but integers of 2^53 and above are exact. In a schema of dialect 1 or 2, such
 *      integers may have been stored rounded.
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
  /** A message that begins with the location. It reveals nothing of the value except JSON property names. */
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
 * One result per item, up to the first item that exceeded its time limit, whose result is
 * 'overrun', or 'starved' if the thread got too little CPU time. Undefined means that the value
 * matches.
 */
export type ValidateReply = readonly (Mismatch | 'overrun' | 'starved' | undefined)[];

/** Asks whether a new schema is valid, and compatible with the previous one. */
export interface VetTask {
  readonly kind: 'vet';
  /** The schema text as the user wrote it. */
  readonly schema: string;
  readonly previous?: (SchemaSource & { readonly compatibility: Compatibility }) | undefined;
}

export interface AcceptedSchema extends SchemaSource {
  readonly kind: 'accepted';
  readonly warnings: readonly string[];
}

export type VetReply =
  AcceptedSchema | { readonly kind: 'invalid' | 'incompatible'; readonly why: string };

export type Task = ValidateTask | VetTask;
