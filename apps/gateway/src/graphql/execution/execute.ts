/**
 * Runs the plan of a GraphQL operation, and writes the answer as JSON text as it goes (GraphQL
 * specification, section 6).
 *
 * Invariants
 *   1. Data and errors match those of graphql-js, which a seeded test checks.
 *   2. No promise is made unless a resolver returns one, the execution pauses, or the operation is
 *      a mutation.
 *   3. Lists pause after `FIELDS_PER_TURN` fields, so that other requests are served.
 *   4. No field or item begins while the `TextMeter`, which limits the answer's memory, is full.
 */
import { setImmediate as othersHadTheirTurn } from 'node:timers/promises';
import { assertNever } from '@kvstore/std';
import {
  type FieldNode,
  getArgumentValues,
  type GraphQLError,
  locatedError,
  OperationTypeNode,
} from 'graphql';
import {
  type Plan,
  type PlannedField,
  type Shape,
  type Variables,
  variableValuesOf,
} from './plan.ts';
import { coerceValidArguments } from './valid-inputs.ts';

/** An operation that is ready to run. Its variables are coerced. */
export interface PreparedOperation {
  readonly plan: Plan;
  readonly variables: Variables;
  /** The estimated memory of the document, which the plan keeps alive. */
  readonly documentBytes: number;
}

export interface ExecutionOutput {
  /** JSON text. */
  readonly data: string;
  readonly errors: readonly GraphQLError[];
}

/** Limits the memory of the text that an execution writes. */
export interface TextMeter {
  readonly isFull: boolean;
  countCharacters(characters: number): void;
  /** Waits for memory. A rejection becomes the error of each waiting field. */
  waitForRoom(): Promise<void>;
}

/** The value of a scalar field that is written to the answer as it is. */
export class RawJson {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** A list of objects that can write some selections as JSON, without running their resolvers. */
export abstract class EncodableList {
  /**
   * Returns what stands for the list in the answer, with the selected `fields` of each item. Returns
   * undefined if the resolvers must run on `items` instead.
   */
  abstract encode(fields: readonly PlannedField[]): RawJson | undefined;
  abstract items(): readonly unknown[];
}

export const FIELDS_PER_TURN = 2_000;
/** An error with its stack takes as much memory as this much text. */
const ERROR_CHARACTERS = 1_000;

/** A piece of the answer's JSON text, or a promise of it. */
type Json = string | Promise<string>;

/** A position in the result tree. */
interface Position {
  readonly parent: Position | undefined;
  readonly key: string | number;
  /** Whether an error has made this position null. Later errors below it are not reported. */
  isNulled: boolean;
}

const NO_ARGUMENTS: Variables = Object.freeze({});

/** Never throws or rejects. */
export function execute(
  { plan, variables }: PreparedOperation,
  context: unknown,
  rootValue?: unknown,
  meter?: TextMeter,
): ExecutionOutput | Promise<ExecutionOutput> {
  return new Execution(variables, context, meter).run(plan, rootValue);
}

/** Returns the coerced arguments of a field. Throws `GraphQLError`. */
export function argumentsOf({ definition, info }: PlannedField, variables: Variables): Variables {
  if (definition.args.length === 0) return NO_ARGUMENTS;
  const node = info.fieldNodes[0] as FieldNode;
  return (
    coerceValidArguments(definition, node, variables) ??
    getArgumentValues(definition, node, variableValuesOf(variables))
  );
}

class Execution {
  readonly #variables: Variables;
  readonly #context: unknown;
  readonly #meter: TextMeter | undefined;
  readonly #errors: GraphQLError[] = [];
  #fieldsLeftInTurn = FIELDS_PER_TURN;
  #sharedPause: Promise<void> | undefined;

  constructor(variables: Variables, context: unknown, meter: TextMeter | undefined) {
    this.#meter = meter;
    this.#variables = variables;
    this.#context = context;
  }

  run(
    { operation, root: shape }: Plan,
    rootValue: unknown,
  ): ExecutionOutput | Promise<ExecutionOutput> {
    const errors = this.#errors;
    const finished = (data: string): ExecutionOutput => ({ data, errors });
    const failed = (error: unknown): ExecutionOutput => ({
      data: 'null',
      errors: [...errors, error as GraphQLError],
    });
    if (shape.kind === 'invalid') return failed(shape.error);
    const { fields } = shape;
    try {
      const isSerial = operation === OperationTypeNode.MUTATION;
      const data = isSerial
        ? this.#executeSerially(fields, rootValue)
        : this.#executeObject(fields, rootValue, undefined);
      return typeof data === 'string' ? finished(data) : data.then(finished, failed);
    } catch (error) {
      return failed(error);
    }
  }

  /** Runs the fields of a mutation one after another. */
  async #executeSerially(fields: readonly PlannedField[], rootValue: unknown): Promise<string> {
    let json = '{';
    for (const field of fields)
      json += field.jsonPrefix + (await this.#executeField(field, rootValue, undefined));
    return `${json}}`;
  }

  #executeObject(
    fields: readonly PlannedField[],
    source: unknown,
    position: Position | undefined,
  ): Json {
    this.#fieldsLeftInTurn -= fields.length;
    let json: Json = '{';
    try {
      for (const field of fields) {
        json = concatJson(json, field.jsonPrefix, this.#executeField(field, source, position));
      }
    } catch (error) {
      return failAfter(json, error);
    }
    return concatJson(json, '}', '');
  }

  #executeField(field: PlannedField, source: unknown, parent: Position | undefined): Json {
    const position = { parent, key: field.name, isNulled: false };
    if (this.#meter?.isFull) {
      return this.#meter.waitForRoom().then(
        () => this.#executeField(field, source, parent),
        (error: unknown) => this.#nullOrThrow(error, field, field.shape, position),
      );
    }
    this.#meter?.countCharacters(field.jsonPrefix.length);
    let value: unknown;
    try {
      value = field.resolve(source, argumentsOf(field, this.#variables), this.#context, field.info);
    } catch (error) {
      return this.#nullOrThrow(error, field, field.shape, position);
    }
    return this.#completeOrNull(value, field, field.shape, position);
  }

  /** Completes a value, or a promise of one, and handles any error as a field error. */
  #completeOrNull(value: unknown, field: PlannedField, shape: Shape, position: Position): Json {
    if (value instanceof Promise) {
      return value.then(
        (resolved) => this.#completeOrNull(resolved, field, shape, position),
        (error: unknown) => this.#nullOrThrow(error, field, shape, position),
      );
    }
    try {
      const json = this.#completeValue(value, field, shape, position);
      if (typeof json === 'string') return json;
      return json.catch((error: unknown) => this.#nullOrThrow(error, field, shape, position));
    } catch (error) {
      return this.#nullOrThrow(error, field, shape, position);
    }
  }

  /**
   * Converts a resolved value to JSON (specification, 6.4.3). `shape` is the planned form of the
   * value's type: a leaf, an object with its selected fields, or a list.
   */
  #completeValue(value: unknown, field: PlannedField, shape: Shape, position: Position): Json {
    if (value === undefined || value === null) {
      if (shape.isNullable) return 'null';
      const { parentType, fieldName } = field.info;
      throw new Error(`Cannot return null for non-nullable field ${parentType.name}.${fieldName}.`);
    }
    if (value instanceof Error) throw value;
    switch (shape.kind) {
      case 'leaf': {
        const json =
          value instanceof RawJson ? value.text : leafJson(shape.type.coerceOutputValue(value));
        this.#meter?.countCharacters(json.length);
        return json;
      }
      case 'object':
        return this.#executeObject(shape.fields, value, position);
      case 'list': {
        if (value instanceof EncodableList) {
          const json = shape.item.kind === 'object' ? value.encode(shape.item.fields) : undefined;
          return json?.text ?? this.#completeValue(value.items(), field, shape, position);
        }
        const items = this.#completeItems(
          value as readonly unknown[],
          0,
          field,
          shape.item,
          position,
        );
        return typeof items === 'string' ? `[${items}]` : items.then((text) => `[${text}]`);
      }
      case 'invalid':
        throw shape.error;
      default:
        return assertNever(shape);
    }
  }

  /**
   * Returns the JSON of a list's items from `firstIndex` on, without brackets. Pauses if this
   * turn's budget of fields is spent or the meter is full, and then calls itself for the remaining
   * items.
   */
  #completeItems(
    items: readonly unknown[],
    firstIndex: number,
    field: PlannedField,
    shape: Shape,
    parent: Position,
  ): Json {
    const parts: Json[] = [];
    let key = firstIndex;
    try {
      for (; key < items.length && !this.#mustPause(); key++) {
        parts.push(
          this.#completeOrNull(items[key], field, shape, { parent, key, isNulled: false }),
        );
      }
    } catch (error) {
      return failAfter(joinWithCommas(parts), error);
    }
    if (key < items.length) {
      const pause = this.#meter?.isFull ? this.#meter.waitForRoom() : this.#nextTurn();
      parts.push(pause.then(() => this.#completeItems(items, key, field, shape, parent)));
    }
    return joinWithCommas(parts);
  }

  #mustPause(): boolean {
    return this.#fieldsLeftInTurn <= 0 || this.#meter?.isFull === true;
  }

  /**
   * Yields to the event loop, and then renews the budget of fields. All lists that are waiting
   * share one pause.
   */
  #nextTurn(): Promise<void> {
    this.#sharedPause ??= othersHadTheirTurn().then(() => {
      this.#sharedPause = undefined;
      this.#fieldsLeftInTurn = FIELDS_PER_TURN;
    });
    return this.#sharedPause;
  }

  /**
   * Handles a field error (specification, 6.4.4). If the field is nullable, records the error and
   * returns 'null'. Otherwise throws the error, for the nearest nullable ancestor to handle.
   */
  #nullOrThrow(cause: unknown, field: PlannedField, shape: Shape, position: Position): string {
    const path = pathTo(position);
    const keys = path.map(({ key }) => key);
    const error = locatedError(cause, field.info.fieldNodes, keys);
    if (!shape.isNullable) throw error;
    if (!path.some(({ isNulled }) => isNulled)) this.#errors.push(error);
    this.#meter?.countCharacters(ERROR_CHARACTERS);
    position.isNulled = true;
    return 'null';
  }
}

/** Fast path for integers: `JSON.stringify` is several times slower than `String`. */
function leafJson(value: unknown): string {
  return Number.isSafeInteger(value) ? String(value) : JSON.stringify(value);
}

/** Concatenates three pieces. Returns a promise only if one of them is a promise (invariant 2). */
function concatJson(start: Json, between: string, end: Json): Json {
  if (typeof start !== 'string') {
    if (typeof end === 'string') return start.then((text) => text + between + end);
    return Promise.all([start, end]).then(([left, right]) => left + between + right);
  }
  if (typeof end === 'string') return start + between + end;
  return end.then((text) => start + between + text);
}

/**
 * `join` makes one flat string, so the thousands of pieces of a listing can be garbage-collected
 * immediately.
 */
function joinWithCommas(parts: readonly Json[]): Json {
  if (parts.every((part) => typeof part === 'string')) return parts.join(',');
  return Promise.all(parts.map((part) => Promise.resolve(part))).then((texts) => texts.join(','));
}

/**
 * Throws `error` once the fields that were already started have settled. Without that wait, a
 * rejection among them would go unhandled.
 */
function failAfter(startedFields: Json, error: unknown): Json {
  const fail = (): never => {
    throw error;
  };
  return typeof startedFields === 'string' ? fail() : startedFields.then(fail, fail);
}

function pathTo(position: Position | undefined): readonly Position[] {
  return position === undefined ? [] : [...pathTo(position.parent), position];
}
