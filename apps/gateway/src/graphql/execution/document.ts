/**
 * A valid GraphQL document, which is parsed once and then serves many requests. Some limits depend
 * on the variables, so they are checked again for each request.
 *
 * The document caches a plan (the compiled tree of fields to answer) for each operation that is
 * run, and for each combination of its `@skip` and `@include` conditions.
 */
import {
  DeferStreamDirectiveLabelRule,
  DeferStreamDirectiveOnRootFieldRule,
  DeferStreamDirectiveOnValidOperationsRule,
  type DocumentNode,
  getOperationAST,
  GraphQLError,
  type GraphQLSchema,
  Kind,
  MaxFragmentReuseRule,
  type OperationDefinitionNode,
  SingleFieldSubscriptionsRule,
  specifiedRules,
  StreamDirectiveOnListFieldRule,
  validate,
  visit,
} from 'graphql';
import { toPlainVariables } from '../resolvers/json-scalar.ts';
import { coerceVariables } from './coerce-variables.ts';
import { parseWithinLimits } from './document-limits.ts';
import type { PreparedOperation } from './execute.ts';
import { type Fragments, type Plan, planOf, type Variables } from './plan.ts';
import { createRepetitionCheck } from './repeated-variables.ts';

/** Upper bounds for estimating a document's memory use. A test compares them with the actual heap usage. */
const DOCUMENT_BYTES = 2_048;
const CHARACTER_BYTES = 4;
/**
 * The memory per backslash escape. The lexer builds a string by concatenating the pieces between
 * its escapes, and V8 keeps every piece.
 */
const ESCAPE_BYTES = 128;
const TOKEN_BYTES = 512;
const PLANNED_FIELD_BYTES = 640;

const OMITTED_RULES = new Set([
  // The schema has no `@defer` or `@stream`. These rules would give advice on how to use them.
  DeferStreamDirectiveLabelRule,
  DeferStreamDirectiveOnRootFieldRule,
  DeferStreamDirectiveOnValidOperationsRule,
  StreamDirectiveOnListFieldRule,
  // `DocumentLimits` bounds the expansion of fragments.
  MaxFragmentReuseRule,
  // It forbids `@skip` and `@include` at the root. A subscription checks its plan instead.
  SingleFieldSubscriptionsRule,
]);
const RULES = specifiedRules.filter((rule) => !OMITTED_RULES.has(rule));

export class Document {
  /** Estimated memory. It grows with each plan. */
  bytes: number;
  readonly #schema: GraphQLSchema;
  readonly #syntax: DocumentNode;
  readonly #checkComplexity: (variables: Variables) => void;
  /**
   * Each repeated use of a variable in the document counts as a copy of its value. This check
   * throws if the copies together exceed a size limit.
   */
  readonly #checkRepetitions: (variables: Variables) => void;
  readonly #fragments: Fragments;
  /** The variables of `@skip` and `@include`. */
  readonly #conditionVariables: readonly string[];
  /** Cached plans, keyed by operation name and the values of the conditions. */
  readonly #plans = new Map<string, Plan>();

  /**
   * Parses and validates `text`. `variables` are those of the first request, and are used only to
   * check the complexity. Throws `FailureException`, `GraphQLError`, or an `AggregateError` of
   * those.
   */
  constructor(schema: GraphQLSchema, text: string, variables: Variables) {
    const { syntax, checkComplexity } = parseWithinLimits(text);
    // Check the limits first, because they bound the time that the validation takes.
    checkComplexity(variables);
    const errors = validate(schema, syntax, RULES);
    if (errors.length > 0) throw new AggregateError(errors);
    this.#schema = schema;
    this.#syntax = syntax;
    this.#checkComplexity = checkComplexity;
    this.#checkRepetitions = createRepetitionCheck(schema, syntax);
    this.#fragments = fragmentsOf(syntax);
    this.#conditionVariables = conditionVariablesOf(syntax);
    this.bytes = DOCUMENT_BYTES + textBytes(text) + countTokens(syntax) * TOKEN_BYTES;
  }

  /** Returns the plan and the coerced variables for one request. Throws as the constructor does. */
  prepare(operationName: string | undefined, given: Variables): PreparedOperation {
    const operation = this.#operation(operationName);
    const definitions = operation.variableDefinitions ?? [];
    // The request's parser leaves exact numbers and unparsed JSON in the variables. Only the scalar
    // `JSON` accepts those, so convert them for all other types.
    const variables = toPlainVariables(this.#schema, definitions, given);
    this.#checkComplexity(variables);
    const coerced = coerceVariables(this.#schema, definitions, variables);
    this.#checkRepetitions(coerced);
    const plan = this.#plan(operation, coerced);
    return { plan, variables: coerced, documentBytes: this.bytes };
  }

  #operation(name: string | undefined): OperationDefinitionNode {
    const operation = getOperationAST(this.#syntax, name);
    if (operation) return operation;
    if (name !== undefined) throw new GraphQLError(`Unknown operation named "${name}".`);
    throw new GraphQLError('Must provide operation name if query contains multiple operations.');
  }

  #plan(operation: OperationDefinitionNode, variables: Variables): Plan {
    let key = operation.name?.value ?? '';
    for (const name of this.#conditionVariables) key += ` ${conditionText(variables[name])}`;
    let plan = this.#plans.get(key);
    if (plan === undefined) {
      plan = planOf(this.#schema, operation, this.#fragments, variables);
      this.#plans.set(key, plan);
      this.bytes += key.length * CHARACTER_BYTES + (plan.fieldCount + 1) * PLANNED_FIELD_BYTES;
    }
    return plan;
  }
}

/**
 * Formats a `@skip` or `@include` variable for the key of the plan cache. The variable names are
 * collected from the whole document, so in this operation the same name may hold an unrelated,
 * non-boolean value. Such a value is ignored.
 */
function conditionText(value: unknown): string {
  return typeof value === 'boolean' ? String(value) : '';
}

function fragmentsOf({ definitions }: DocumentNode): Fragments {
  const fragments = definitions.filter((each) => each.kind === Kind.FRAGMENT_DEFINITION);
  return Object.fromEntries(fragments.map((each) => [each.name.value, each]));
}

function conditionVariablesOf(syntax: DocumentNode): readonly string[] {
  const names = new Set<string>();
  visit(syntax, {
    Directive({ arguments: given = [] }) {
      for (const { value } of given) if (value.kind === Kind.VARIABLE) names.add(value.name.value);
    },
  });
  return [...names];
}

function textBytes(text: string): number {
  const escapes = text.split('\\').length - 1;
  return text.length * CHARACTER_BYTES + escapes * ESCAPE_BYTES;
}

/** Counts the tokens including comments, which the syntax tree also keeps. */
function countTokens({ loc }: DocumentNode): number {
  let count = 0;
  for (let token = loc?.startToken ?? null; token !== null; token = token.next) count++;
  return count;
}
