/**
 * Decides whether a schema change is safe, by proving that one schema accepts all values of
 * another. A value is written under one schema (the "writer"), and read under the other (the
 * "reader"). Each constraint of the reader has to follow from those of the writer.
 *
 * For example, a writer's `minimum: 5` proves a reader's `minimum: 0`, but not `minimum: 10`. A
 * constraint that cannot be proved counts as a loss: the reader may refuse a value. If the writer
 * has a union, the proof must succeed for each branch. If the reader has one, each value needs only
 * one branch that accepts it. So branches are tried in turn, and a failed try is rolled back.
 *
 * A subschema is flattened into a list of constraints, all of which a value must meet. A constraint
 * is one keyword, or a group of keywords that act together. A missing subschema defaults to `true`,
 * the schema that accepts every value.
 *
 * Invariant: if a change passes, the reader accepts every value of the writer. There is one
 * exception: the reader may add an optional property to an object that allowed arbitrary
 * properties. Existing values are assumed not to use that name, and a warning reports the
 * assumption.
 */
import { appendToPointer, shortPointer } from '../json.ts';
import type { Definitions, Keywords, NormalForm, Subschema } from '../normalize/normal-form.ts';
import type { Compatibility } from '../task.ts';
import {
  branchesOf,
  splitIntoCases,
  type Constraint,
  type Constraints,
  constraintsOf,
  keywordsOfKind,
  requiredOf,
  typesOf,
} from './constraints.ts';
import { ASSERTIONS, constraintApplies, describeNarrowing, numbersOf } from './narrowing.ts';
import { isSameSchema } from './sameness.ts';

/** Why the reader may refuse a value of the writer. Undefined if it refuses none. */
type Loss = string | undefined;

/** Bounds the work, because nested unions multiply the comparisons. */
const STEPS_MAX = 100_000;
/**
 * Two object schemas are disjoint (no value matches both) if they contradict each other on a
 * required property, as with `kind: "a"` and `kind: "b"`. Such a property is searched for down to
 * this nesting depth.
 */
const DISCRIMINATOR_DEPTH_MAX = 2;

const DIRECTIONS = {
  backward: {
    reader: 'the new schema',
    risk: 'the previous schema allowed any value, so stored values may not match: check them',
  },
  forward: {
    reader: 'the previous schema',
    risk: 'the new schema allows any value, which readers of the previous one may refuse',
  },
} as const;

/**
 * Checks a schema change in the directions that `rule` requires: `previous` is the writer for
 * `backward`, and the reader for `forward`. In the result, `loss` says why `next` may not replace
 * `previous`. `assumed` has a warning for each added property that passes only by the exception to
 * the invariant.
 */
export function checkCompatibility(
  previous: NormalForm,
  next: NormalForm,
  rule: Compatibility,
): { readonly loss?: string; readonly assumed: readonly string[] } {
  const assumed = new Set<string>();
  for (const direction of ['backward', 'forward'] as const) {
    if (rule !== direction && rule !== 'full') continue;
    const [writer, reader] = direction === 'backward' ? [previous, next] : [next, previous];
    const wording = DIRECTIONS[direction];
    const comparison = new Comparison(writer.definitions, reader.definitions, wording.reader);
    const loss = comparison.findLoss([writer.root], reader.root, '#');
    if (loss !== undefined) return { loss, assumed: [] };
    for (const pointer of comparison.assumedAbsentPointers)
      assumed.add(`At ${shortPointer(pointer)}, ${wording.risk}.`);
  }
  return { assumed: [...assumed] };
}

class Comparison {
  /** The JSON pointers of the optional properties that values are assumed not to have. */
  readonly assumedAbsentPointers: string[] = [];
  readonly #writerDefinitions: Definitions;
  readonly #readerDefinitions: Definitions;
  readonly #readerName: string;
  /**
   * The writer/reader pairs that have passed or are being compared. A pair that is met again counts
   * as passed, so the comparison of recursive schemas terminates.
   */
  readonly #visitedPairs = new Set<string>();
  /**
   * The entries of `#visitedPairs`, in the order in which their comparisons began, so that `#tryWithRollback` can
   * roll back the latest ones.
   */
  readonly #visitOrder: string[] = [];
  #steps = 0;

  constructor(writerDefinitions: Definitions, readerDefinitions: Definitions, readerName: string) {
    this.#writerDefinitions = writerDefinitions;
    this.#readerDefinitions = readerDefinitions;
    this.#readerName = readerName;
  }

  /**
   * Returns why `reader` may refuse a value that matches all of `writers`. `pointer` is the JSON
   * pointer to this place in the schema, for messages.
   */
  findLoss(writers: readonly Subschema[], reader: Subschema, pointer: string): Loss {
    const allOf = [...new Set(writers)];
    const pair = JSON.stringify([allOf, reader]);
    if (this.#visitedPairs.has(pair)) return undefined;
    this.#visitedPairs.add(pair);
    this.#visitOrder.push(pair);
    return this.#compareConstraints(
      this.#writerConstraints({ allOf }),
      this.#readerConstraints(reader),
      pointer,
    );
  }

  /**
   * Returns the loss for the first constraint of the reader that does not follow from the writer's.
   * A constraint that both sides have needs no proof.
   */
  #compareConstraints(writer: Constraints, reader: Constraints, pointer: string): Loss {
    this.#steps += 1;
    if (this.#steps > STEPS_MAX) return 'the schemas have too many alternatives to be compared';
    const readerOnlyConstraints = reader.filter(
      (ofReader) => !writer.some((ofWriter) => this.#isSameConstraint(ofWriter, ofReader)),
    );
    if (readerOnlyConstraints.length === 0) return undefined;
    // If the writer has a union that the reader lacks, check each of its branches separately.
    const union = writer.find(
      (ofWriter) =>
        branchesOf(ofWriter) &&
        !reader.some((ofReader) => this.#isSameConstraint(ofWriter, ofReader)),
    );
    if (union === undefined)
      return firstLoss(readerOnlyConstraints, (each) =>
        this.#compareOneConstraint(writer, each, pointer),
      );
    const others = writer.filter((each) => each !== union);
    return firstLoss(branchesOf(union) ?? [], (branch) =>
      this.#compareConstraints(
        [...others, ...this.#writerConstraints(branch)],
        readerOnlyConstraints,
        pointer,
      ),
    );
  }

  #compareOneConstraint(writer: Constraints, reader: Constraint, pointer: string): Loss {
    const { kind, keywords } = reader;
    // Skip a constraint that concerns only types that the writer excludes. For example, `minimum`
    // refuses nothing if the writer allows only strings.
    if (!constraintApplies(kind, writer)) return undefined;
    // Assertions are keywords without subschemas, such as `type` or `minimum`. `describeNarrowing`
    // describes how the reader's assertion is stricter than the writer, if it is.
    if (ASSERTIONS.has(kind)) {
      const restriction = describeNarrowing(writer, reader);
      return restriction && this.#describeLoss(pointer, restriction);
    }
    switch (kind) {
      case 'anyOf':
      case 'oneOf':
        return this.#compareUnion(writer, reader, pointer);
      case 'properties':
        return this.#compareProperties(writer, keywords, pointer);
      case 'items':
        return this.#compareItems(writer, keywords, pointer);
      case 'propertyNames': {
        const names = keywordsOfKind(writer, kind).map((each) => each[kind] ?? true);
        return this.findLoss(
          [{ type: ['string'] }, ...names],
          keywords[kind] ?? true,
          appendToPointer(pointer, kind),
        );
      }
      // Other keywords pass only if they are unchanged. An `unevaluated*` keyword depends on its
      // siblings, so a change to any of them ends up here too.
      default:
        return undecidableLoss(
          pointer,
          kind.startsWith('unevaluated') ? `a keyword beside ${kind}` : kind,
        );
    }
  }

  /**
   * Checks the writer against a union of the reader. One branch must accept all of the writer's
   * values. Failing that, the values are split by type or enum choice, and each part is checked
   * separately. For `oneOf`, a value must also match no second branch.
   */
  #compareUnion(writer: Constraints, union: Constraint, pointer: string): Loss {
    // The branches that a value of the writer may match.
    const candidates = (branchesOf(union) ?? [])
      .map((branch, index) => ({
        reader: this.#readerConstraints(branch),
        childPointer: appendToPointer(appendToPointer(pointer, union.kind), index),
      }))
      .filter(({ reader }) => !this.#areDisjoint(writer, reader, DISCRIMINATOR_DEPTH_MAX));
    let loss: Loss;
    if (union.kind === 'oneOf' && candidates.length > 1) {
      loss = this.#describeLoss(pointer, 'has several branches of oneOf that one value may match');
    } else {
      for (const { reader, childPointer } of candidates) {
        const branchLoss = this.#tryWithRollback(() =>
          this.#compareConstraints(writer, reader, childPointer),
        );
        if (branchLoss === undefined) return undefined;
        loss ??= branchLoss;
      }
    }
    // No single branch will do. But if the writer allows strings and numbers, say, one branch may
    // accept the strings, and another the numbers.
    const cases = splitIntoCases(writer);
    if (cases.length > 1)
      return firstLoss(cases, (each) => this.#compareConstraints(each, [union], pointer));
    return (
      loss ??
      this.#describeLoss(
        pointer,
        `has no branch of ${union.kind} for some values of the type "${typesOf(writer)[0]}"`,
      )
    );
  }

  /**
   * Compares the schemas of an object's properties: first the named properties, then each pattern,
   * then `additionalProperties`.
   *
   * A group is the `properties`, `patternProperties` and `additionalProperties` of one subschema.
   * Patterns are compared only as text, so one of the writer's groups must have exactly the
   * reader's patterns. Otherwise the result is undecidable.
   */
  #compareProperties(writer: Constraints, reader: Keywords, pointer: string): Loss {
    const groups = keywordsOfKind(writer, 'properties');
    const required = requiredOf(writer);
    const patterns = patternsOf(reader);
    // A writer without groups counts as having one empty group, which has no patterns.
    const groupsOrEmptyGroup = groups.length > 0 ? groups : [{}];
    if (!groupsOrEmptyGroup.some((each) => hasExactPatterns(each, patterns))) {
      return undecidableLoss(pointer, 'patternProperties');
    }
    const samePatternGroups = groups.filter((each) => hasExactPatterns(each, patterns));
    const names = new Set(
      [reader, ...samePatternGroups].flatMap((each) => Object.keys(each.properties ?? {})),
    );
    const isUnconstrainedByWriter = (name: string): boolean =>
      !required.includes(name) && groups.every((each) => allowsAnyValueFor(each, name));
    // `selectSchema` selects a group's schema for one pattern, or its `additionalProperties`.
    const compareUnnamedProperties = (
      selectSchema: (group: Keywords) => Subschema | undefined,
      childPointer: string,
    ): Loss =>
      this.findLoss(
        samePatternGroups.map((each) => selectSchema(each) ?? true),
        selectSchema(reader) ?? true,
        childPointer,
      );
    return (
      firstLoss(names, (name) =>
        this.#compareNamedProperty(writer, reader, name, isUnconstrainedByWriter(name), pointer),
      ) ??
      firstLoss(patterns, (pattern) =>
        compareUnnamedProperties(
          (each) => each.patternProperties?.[pattern],
          appendToPointer(appendToPointer(pointer, 'patternProperties'), pattern),
        ),
      ) ??
      compareUnnamedProperties(
        (each) => each.additionalProperties,
        appendToPointer(pointer, 'additionalProperties'),
      )
    );
  }

  #compareNamedProperty(
    writer: Constraints,
    reader: Keywords,
    name: string,
    isUnconstrainedByWriter: boolean,
    pointer: string,
  ): Loss {
    const childPointer = appendToPointer(appendToPointer(pointer, 'properties'), name);
    const ofReader = declaredSchema(reader, name) ?? reader.additionalProperties ?? true;
    const ofWriter = propertySchemas(writer, name);
    const loss = this.#tryWithRollback(() => this.findLoss(ofWriter, ofReader, childPointer));
    if (loss === undefined) return undefined;
    if (isUnconstrainedByWriter) {
      // The exception to the invariant: assume that no value has this property.
      this.assumedAbsentPointers.push(childPointer);
      return undefined;
    }
    return loss;
  }

  #compareItems(writer: Constraints, reader: Keywords, pointer: string): Loss {
    const groups = keywordsOfKind(writer, 'items');
    const tupleLength = Math.max(
      ...[reader, ...groups].map((each) => each.prefixItems?.length ?? 0),
    );
    // All array items beyond the longest `prefixItems` have the same schema, so checking the first
    // of them is enough.
    const positionCount = Math.min(tupleLength + 1, ...numbersOf(writer, 'maxItems').map(Number));
    return firstLoss(Array.from({ length: positionCount }).keys(), (index) => {
      const itemOf = (each: Keywords): Subschema => each.prefixItems?.[index] ?? each.items ?? true;
      const childPointer =
        index < tupleLength
          ? appendToPointer(appendToPointer(pointer, 'prefixItems'), index)
          : appendToPointer(pointer, 'items');
      return this.findLoss(groups.map(itemOf), itemOf(reader), childPointer);
    });
  }

  /**
   * True only if no value matches both. Three proofs are tried:
   *   1. The two allow no common type.
   *   2. The reader has a union whose branches are all disjoint from the writer.
   *   3. Their only common type is object, and their schemas for a required property are disjoint.
   */
  #areDisjoint(writer: Constraints, reader: Constraints, depth: number): boolean {
    const both = [...writer, ...reader];
    const types = typesOf(both);
    if (types.length === 0) return true;
    const isDisjointFromWriter = (branch: Subschema): boolean =>
      this.#areDisjoint(writer, this.#readerConstraints(branch), depth);
    if (reader.some((each) => branchesOf(each)?.every(isDisjointFromWriter))) return true;
    const allowsOnlyObjects = types.join() === 'object';
    if (depth === 0 || !allowsOnlyObjects) return false;
    return [...new Set(requiredOf(both))].some((name) =>
      this.#areDisjoint(
        this.#writerConstraints({ allOf: propertySchemas(writer, name) }),
        this.#readerConstraints({ allOf: propertySchemas(reader, name) }),
        depth - 1,
      ),
    );
  }

  /**
   * Runs a comparison whose loss need not end the whole check. After a loss, the pairs that it has
   * visited must not count as passed, so they are forgotten, along with its assumptions.
   */
  #tryWithRollback(comparison: () => Loss): Loss {
    const visitedCountBefore = this.#visitOrder.length;
    const assumedCountBefore = this.assumedAbsentPointers.length;
    const loss = comparison();
    if (loss === undefined) return undefined;
    for (const pair of this.#visitOrder.splice(visitedCountBefore)) this.#visitedPairs.delete(pair);
    this.assumedAbsentPointers.length = assumedCountBefore;
    return loss;
  }

  #isSameConstraint(ofWriter: Constraint, ofReader: Constraint): boolean {
    return (
      ofWriter.kind === ofReader.kind &&
      isSameSchema(
        [ofWriter.keywords, ofReader.keywords],
        [this.#writerDefinitions, this.#readerDefinitions],
      )
    );
  }

  #writerConstraints(schema: Subschema): Constraints {
    return constraintsOf(schema, this.#writerDefinitions);
  }

  #readerConstraints(schema: Subschema): Constraints {
    return constraintsOf(schema, this.#readerDefinitions);
  }

  #describeLoss(pointer: string, what: string): string {
    return `at ${shortPointer(pointer)}, ${this.#readerName} ${what}`;
  }
}

function firstLoss<Item>(items: Iterable<Item>, lossOf: (item: Item) => Loss): Loss {
  for (const item of items) {
    const loss = lossOf(item);
    if (loss !== undefined) return loss;
  }
  return undefined;
}

/** Schemas that a property of this name is certain to match. Patterns are not evaluated. */
function propertySchemas(constraints: Constraints, name: string): readonly Subschema[] {
  return keywordsOfKind(constraints, 'properties').map((group) => {
    const additional = hasExactPatterns(group, []) ? group.additionalProperties : undefined;
    return declaredSchema(group, name) ?? additional ?? true;
  });
}

function allowsAnyValueFor(group: Keywords, name: string): boolean {
  const { additionalProperties = true } = group;
  return (
    declaredSchema(group, name) === undefined &&
    hasExactPatterns(group, []) &&
    additionalProperties === true
  );
}

function declaredSchema({ properties = {} }: Keywords, name: string): Subschema | undefined {
  return Object.hasOwn(properties, name) ? properties[name] : undefined;
}

function patternsOf({ patternProperties = {} }: Keywords): readonly string[] {
  return Object.keys(patternProperties).sort();
}

/** Whether the group has exactly these property patterns. */
function hasExactPatterns(group: Keywords, patterns: readonly string[]): boolean {
  return JSON.stringify(patternsOf(group)) === JSON.stringify(patterns);
}

function undecidableLoss(pointer: string, what: string): string {
  return `at ${shortPointer(pointer)}, ${what} has changed, and the effect cannot be determined`;
}
