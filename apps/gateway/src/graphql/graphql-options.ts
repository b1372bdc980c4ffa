/** The options of `/graphql`, kept separate from the code that is loaded with the first request. */
export interface GraphqlOptions {
  /** The option `graphql_strict_inputs`. */
  readonly hasStrictInputs?: boolean;
}

export const GRAPHQL_OPTIONS = Symbol('GraphQL options');
