/** The options of `/graphql`, apart from the code that is loaded with its first request. */
export interface GraphqlOptions {
  /** The option `graphql_strict_inputs`. */
  readonly hasStrictInputs?: boolean;
}

export const GRAPHQL_OPTIONS = Symbol('GraphQL options');
