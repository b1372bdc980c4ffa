/** The options of `/graphql`, kept separate from the code that is loaded with the first request. */
export interface GraphqlOptions {
  /**
   * The option `graphql_strict_inputs`: refuses a mutation that would otherwise get a warning, such
   * as one with a condition whose variable has no value.
   */
  readonly hasStrictInputs?: boolean;
}
