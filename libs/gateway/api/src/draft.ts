/**
 * A message to be encoded. Missing, undefined and null fields are unset. JSON shows null fields,
 * and omits the other unset ones.
 */
export type Draft<M> = M extends string | number | boolean | Uint8Array
  ? M
  : M extends readonly (infer Item)[]
    ? readonly Draft<Item>[]
    : { readonly [Name in keyof M]?: Draft<NonNullable<M[Name]>> | null | undefined };
