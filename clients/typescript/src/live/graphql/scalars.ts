/** The TypeScript types of the scalars in `schema.graphql`, for the option `scalars` of graphql-codegen. */
export const codegenScalars = {
  BigInt: { input: 'number | string', output: 'number' },
  Bytes: 'string',
  DateTime: 'string',
  JSON: 'unknown',
} as const;
