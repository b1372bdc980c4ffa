/**
 * Checks the size and complexity of a document before it is executed. There are three stages:
 *   1. Before parsing: the length of the text, and the nesting of its brackets.
 *   2. The numbers of operations and selections, as they are written.
 *   3. The depth, aliases and complexity of each operation, with its fragments expanded. Each
 *      fragment is measured once, however often it is used, so this costs no more than parsing.
 *
 * Complexity estimates the number of fields in the answer. A field counts 1. Fields below a listing
 * (a root field that returns several entries, such as `keys`) are multiplied by the number of
 * requested entries. That number may come from a variable, so the complexity limit is checked for
 * each request.
 *
 * For example, a listing with 3 fields below it has `fields` 4 and `fieldsPerEntry` 3. If it asks
 * for 10 entries, its complexity is 4 + 9 × 3 = 31.
 */
import { failure, FailureException } from '@kvstore/contract';
import { isExactNumber } from '@kvstore/std';
import {
  Kind,
  Lexer,
  parse,
  Source,
  TokenKind,
  valueFromASTUntyped,
  type DocumentNode,
  type FieldNode,
  type FragmentDefinitionNode,
  type OperationDefinitionNode,
  type SelectionSetNode,
} from 'graphql';
import type { Variables } from './plan.ts';

export const DocumentLimits = {
  characters: 64 * 1024,
  /** Limit for nested brackets, because the parser calls itself for each level. */
  nesting: 64,
  operations: 16,
  /**
   * Limit for the fields and fragment spreads in the text, because validation compares them
   * pairwise, in quadratic time.
   */
  selections: 1_000,
  depth: 16,
  aliases: 100,
  complexity: 50_000,
} as const;

export interface ParsedDocument {
  readonly syntax: DocumentNode;
  /** Throws `FailureException`. */
  readonly checkComplexity: (variables: Variables) => void;
}

interface Measure {
  readonly depth: number;
  readonly aliases: number;
  /** The number of fields in the answer, assuming that each root field returns a single entry. */
  readonly fields: number;
  /** For each root field, the number of fields that each further entry adds. */
  readonly fieldsPerEntry: ReadonlyMap<FieldNode, number>;
}

interface MeasuredOperation extends Measure {
  /** The opening words of error messages about this operation. */
  readonly messageStart: string;
  /** Undefined if no variable has a default. */
  readonly variableDefaults: Variables | undefined;
}

const EMPTY_MEASURE: Measure = { depth: 0, aliases: 0, fields: 0, fieldsPerEntry: new Map() };

/** Number of entries in a listing without a limit. */
export const PAGE_SIZE = 100;
/**
 * An introspection field counts as a listing of this many entries. A full introspection returns a
 * few thousand fields.
 */
const INTROSPECTION_ENTRIES = 100;

/** Throws `FailureException`, or `GraphQLError` if the text is not a valid document. */
export function parseWithinLimits(text: string): ParsedDocument {
  if (text.length > DocumentLimits.characters) {
    const hint = 'send long values as variables';
    refuseOverLimit('document has', text.length, 'characters', DocumentLimits.characters, hint);
  }
  const source = new Source(text, 'document');
  checkNesting(source);
  const syntax = parse(source, { allowEmptySelectionSets: false });
  checkDefinitions(syntax);
  const operations = new DocumentMeasurer(syntax).check();
  return {
    syntax,
    checkComplexity(variables) {
      for (const operation of operations) checkComplexity(operation, variables);
    },
  };
}

function checkComplexity(operation: MeasuredOperation, given: Variables): void {
  const { variableDefaults } = operation;
  const variables = variableDefaults === undefined ? given : { ...variableDefaults, ...given };
  let complexity = operation.fields;
  for (const [rootField, fields] of operation.fieldsPerEntry) {
    // `operation.fields` already includes the first entry.
    const extraEntries = maxEntriesOf(rootField, variables) - 1;
    if (extraEntries > 0) complexity += extraEntries * fields;
  }
  if (complexity > DocumentLimits.complexity) {
    const hint = 'ask for fewer entries or fields';
    refuseOverLimit(
      operation.messageStart,
      complexity,
      'fields to answer',
      DocumentLimits.complexity,
      hint,
    );
  }
}

function checkNesting(source: Source): void {
  const lexer = new Lexer(source);
  let openBrackets = 0;
  let deepest = 0;
  for (let token = lexer.advance(); token.kind !== TokenKind.EOF; token = lexer.advance()) {
    switch (token.kind) {
      case TokenKind.BRACE_L:
      case TokenKind.BRACKET_L:
      case TokenKind.PAREN_L:
        openBrackets++;
        deepest = Math.max(deepest, openBrackets);
        break;
      case TokenKind.BRACE_R:
      case TokenKind.BRACKET_R:
      case TokenKind.PAREN_R:
        openBrackets--;
        break;
      default:
    }
  }
  if (deepest > DocumentLimits.nesting) {
    refuseOverLimit('document has', deepest, 'levels of nested brackets', DocumentLimits.nesting);
  }
}

function checkDefinitions({ definitions }: DocumentNode): void {
  const operations = definitions.filter(({ kind }) => kind === Kind.OPERATION_DEFINITION).length;
  if (operations > DocumentLimits.operations) {
    refuseOverLimit('document has', operations, 'operations', DocumentLimits.operations);
  }
  let selections = 0;
  const count = ({ selections: each }: SelectionSetNode): void => {
    selections += each.length;
    for (const { selectionSet } of each as readonly { selectionSet?: SelectionSetNode }[]) {
      if (selectionSet !== undefined) count(selectionSet);
    }
  };
  for (const definition of definitions) {
    if ('selectionSet' in definition) count(definition.selectionSet);
  }
  if (selections > DocumentLimits.selections) {
    refuseOverLimit('document has', selections, 'fields', DocumentLimits.selections);
  }
}

class DocumentMeasurer {
  readonly #operations: readonly OperationDefinitionNode[];
  readonly #fragments: ReadonlyMap<string, FragmentDefinitionNode>;
  readonly #fragmentMeasures = new Map<string, Measure>();
  /** The fragments that are being measured. Each is used by the one before it. */
  readonly #fragmentStack: string[] = [];

  constructor({ definitions }: DocumentNode) {
    this.#operations = definitions.filter((each) => each.kind === Kind.OPERATION_DEFINITION);
    const fragments = definitions.filter((each) => each.kind === Kind.FRAGMENT_DEFINITION);
    this.#fragments = new Map(fragments.map((each) => [each.name.value, each]));
  }

  check(): readonly MeasuredOperation[] {
    // Check unused fragments too, because validation would follow a cycle in them.
    for (const name of this.#fragments.keys()) this.#measureFragment(name);
    return this.#operations.map((operation) => {
      const measure = this.#measureSelections(operation.selectionSet, /* isRoot */ true);
      const { depth, aliases } = measure;
      const name = operation.name === undefined ? 'operation' : `operation ${operation.name.value}`;
      const messageStart = `${name} has`;
      if (depth > DocumentLimits.depth)
        refuseOverLimit(messageStart, depth, 'levels', DocumentLimits.depth);
      if (aliases > DocumentLimits.aliases) {
        refuseOverLimit(messageStart, aliases, 'aliases', DocumentLimits.aliases);
      }
      return { ...measure, messageStart, variableDefaults: defaultsOf(operation) };
    });
  }

  /** `isRoot` is true for the selections of the operation itself, that is, for root fields such as `keys`. */
  #measureSelections({ selections }: SelectionSetNode, isRoot: boolean): Measure {
    let { depth, aliases, fields } = EMPTY_MEASURE;
    const fieldsPerEntry = new Map<FieldNode, number>();
    for (const selection of selections) {
      let inner: Measure;
      if (selection.kind === Kind.FIELD) inner = this.#measureField(selection, isRoot);
      else if (selection.kind === Kind.FRAGMENT_SPREAD)
        inner = this.#measureFragment(selection.name.value);
      else inner = this.#measureSelections(selection.selectionSet, isRoot);
      depth = Math.max(depth, inner.depth);
      aliases += inner.aliases;
      fields += inner.fields;
      for (const [rootField, count] of inner.fieldsPerEntry) {
        fieldsPerEntry.set(rootField, count + (fieldsPerEntry.get(rootField) ?? 0));
      }
    }
    return { depth, aliases, fields, fieldsPerEntry };
  }

  #measureField(field: FieldNode, isRoot: boolean): Measure {
    const children = field.selectionSet
      ? this.#measureSelections(field.selectionSet, /* isRoot */ false)
      : EMPTY_MEASURE;
    const hasEntries = isRoot && children.fields > 0;
    return {
      depth: children.depth + 1,
      aliases: children.aliases + (field.alias === undefined ? 0 : 1),
      fields: 1 + children.fields,
      fieldsPerEntry: hasEntries
        ? new Map([[field, children.fields]])
        : EMPTY_MEASURE.fieldsPerEntry,
    };
  }

  #measureFragment(name: string): Measure {
    const known = this.#fragmentMeasures.get(name);
    if (known !== undefined) return known;
    const fragment = this.#fragments.get(name);
    // A missing fragment is reported by the validation of the document.
    if (fragment === undefined) return EMPTY_MEASURE;
    const start = this.#fragmentStack.indexOf(name);
    if (start !== -1) {
      const cycle = [...this.#fragmentStack.slice(start), name].map((each) => each.slice(0, 64));
      throw invalidDocumentError(
        `The fragments spread each other in a cycle: ${shortened(cycle).join(' → ')}.`,
      );
    }
    this.#fragmentStack.push(name);
    const isRoot = ROOT_TYPES.includes(fragment.typeCondition.name.value);
    const measure = this.#measureSelections(fragment.selectionSet, isRoot);
    this.#fragmentStack.pop();
    this.#fragmentMeasures.set(name, measure);
    return measure;
  }
}

/** The highest number of entries that a root field can return. */
function maxEntriesOf({ name, arguments: given = [] }: FieldNode, variables: Variables): number {
  if (name.value === '__schema' || name.value === '__type') return INTROSPECTION_ENTRIES;
  const argument = (wanted: string): unknown => {
    const found = given.find((each) => each.name.value === wanted);
    const value = found && valueFromASTUntyped(found.value, variables);
    return isExactNumber(value) ? Number(value.rawJSON) : value;
  };
  const pageSize = argument('first');
  const keys = argument('keys');
  // A batch or a transaction may return one entry for each write in its input lists.
  const input = (argument('input') ?? {}) as Variables;
  const { entries, operations, success, failure: onFailure } = input;
  const writes = [entries, operations, success, onFailure].filter((each) => Array.isArray(each));
  if (writes.length > 0) return Math.max(1, ...writes.map(({ length }) => length));
  if (Array.isArray(keys)) return Math.max(1, keys.length);
  if (typeof pageSize === 'number' && pageSize >= 0) return Math.max(1, pageSize);
  return PAGED_FIELDS.includes(name.value) ? PAGE_SIZE : 1;
}

const ROOT_TYPES = ['Query', 'Mutation', 'Subscription'];
const PAGED_FIELDS = ['keys', 'history', 'index', 'traverse'];

function defaultsOf({ variableDefinitions = [] }: OperationDefinitionNode): Variables | undefined {
  const defaults = variableDefinitions.flatMap(({ variable, defaultValue }): [string, unknown][] =>
    defaultValue === undefined ? [] : [[variable.name.value, valueFromASTUntyped(defaultValue)]],
  );
  return defaults.length === 0 ? undefined : Object.fromEntries(defaults);
}

function shortened(names: readonly string[]): readonly string[] {
  return names.length <= 8 ? names : [...names.slice(0, 4), '…', ...names.slice(-3)];
}

function refuseOverLimit(
  messageStart: string,
  actual: number,
  unit: string,
  limit: number,
  hint?: string,
): never {
  const hintSuffix = hint === undefined ? '' : `: ${hint}`;
  throw invalidDocumentError(
    `The ${messageStart} ${actual} ${unit}, the limit is ${limit}${hintSuffix}.`,
    {
      actual,
      limit,
    },
  );
}

function invalidDocumentError(
  detail: string,
  extra: Readonly<Record<string, number>> = {},
): FailureException {
  return new FailureException(failure('INVALID_ARGUMENT', detail, { extra }));
}
