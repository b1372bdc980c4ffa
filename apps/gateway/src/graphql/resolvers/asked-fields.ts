/**
 * Finds the subfields that a document selects on a field. Resolvers use them to read less: if only
 * keys are selected, no values are read.
 */
import { type FieldNode, Kind, type SelectionSetNode } from 'graphql';
import type { FieldInfo, Fragments } from '../execution/plan.ts';

interface SelectedFields {
  /** The directly selected fields. */
  readonly directFields: readonly string[];
  /** The fields selected on the entries, if the field is a page. */
  readonly entryFields: readonly string[];
}

const COUNT_ONLY_FIELDS = new Set(['totalCount', 'revision', '__typename']);

/**
 * Compiled documents are reused, so a field gets the same `FieldInfo` object in every request. That
 * makes the object a cache key.
 */
const cache = new WeakMap<FieldInfo, SelectedFields>();

export function selectedFieldsOf(info: FieldInfo): SelectedFields {
  let selected = cache.get(info);
  if (selected === undefined) {
    selected = collect(info);
    cache.set(info, selected);
  }
  return selected;
}

/** Whether these fields of a page can be answered without its entries. */
export function needsOnlyCount(pageFields: readonly string[]): boolean {
  return pageFields.every((name) => COUNT_ONLY_FIELDS.has(name));
}

function collect({ fieldNodes, fragments }: FieldInfo): SelectedFields {
  const subfieldsOf = (fields: readonly FieldNode[], name: string): readonly FieldNode[] =>
    fields.filter((each) => each.name.value === name).flatMap(fieldsOf);
  const fieldsOf = ({ selectionSet }: FieldNode): readonly FieldNode[] =>
    fieldsIn(selectionSet, fragments);
  const ownFields = fieldNodes.flatMap(fieldsOf);
  // A page offers its entries in two forms: `nodes { … }` and `edges { node { … } }`.
  const entryFields = [
    ...subfieldsOf(ownFields, 'nodes'),
    ...subfieldsOf(subfieldsOf(ownFields, 'edges'), 'node'),
  ];
  const namesOf = (fields: readonly FieldNode[]) => [
    ...new Set(fields.map(({ name }) => name.value)),
  ];
  return { directFields: namesOf(ownFields), entryFields: namesOf(entryFields) };
}

function fieldsIn(set: SelectionSetNode | undefined, fragments: Fragments): readonly FieldNode[] {
  return (set?.selections ?? []).flatMap((selection) => {
    if (selection.kind === Kind.FIELD) return [selection];
    if (selection.kind === Kind.INLINE_FRAGMENT) return fieldsIn(selection.selectionSet, fragments);
    return fieldsIn(fragments[selection.name.value]?.selectionSet, fragments);
  });
}
