/**
 * Converts a page to a connection for Relay clients (relay.dev/graphql/connections.htm): forwards,
 * with a cursor for each entry.
 *
 * The requested fields of the entries decide what is read. If only keys are requested, no values
 * are.
 */
import type { Draft, Entry } from '@kvstore/api';
import { refuse } from '@kvstore/contract';
import { DEFAULT_NAMESPACE } from '@kvstore/service';
import { Kind, type FieldNode, type SelectionSetNode } from 'graphql';
import type { FieldInfo, Fragments } from '../execution/plan.ts';

export type ListedEntry = Draft<Entry>;

export interface Page {
  readonly entries?: readonly ListedEntry[] | null | undefined;
  readonly next_cursor?: string | null | undefined;
  readonly revision?: number | null | undefined;
}

export interface Connection {
  readonly edges: readonly Edge[];
  readonly nodes: readonly ListedEntry[];
  readonly pageInfo: object;
}

interface Edge {
  readonly cursor: () => string;
  readonly node: ListedEntry;
}

/**
 * `request` is that of the page. Entries without a value have no namespace of their own, and get
 * that of the request. `cursorBehind` returns the cursor of a page that begins after an entry.
 */
export function connectionOf(
  { entries, next_cursor: next }: Page,
  request: { readonly namespace: string; readonly cursor: string },
  cursorBehind: (entry: ListedEntry) => string,
): Connection {
  const namespace = request.namespace || DEFAULT_NAMESPACE;
  const nodes = (entries ?? []).map((entry) => ({ namespace, ...entry }));
  const edges = nodes.map((node) => ({ cursor: () => cursorBehind(node), node }));
  return {
    edges,
    nodes,
    pageInfo: {
      hasNextPage: Boolean(next),
      hasPreviousPage: request.cursor !== '',
      startCursor: () => edges[0]?.cursor(),
      endCursor: () => next || edges.at(-1)?.cursor(),
    },
  };
}

/** The limit as requests have it, where 0 stands for the default. */
export function limitOf({ first }: { readonly first?: number | null }): number | undefined {
  if (first === undefined || first === null) return undefined;
  if (first >= 1) return first;
  refuse('The argument first is at least 1.');
}

interface AskedFields {
  /** Requested fields of the connection. */
  readonly ofPage: readonly string[];
  /** Requested fields of its entries. */
  readonly ofEntries: readonly string[];
}

export function askedFields({ fieldNodes, fragments }: FieldInfo): AskedFields {
  const below = (fields: readonly FieldNode[], name: string): readonly FieldNode[] =>
    fields.filter((each) => each.name.value === name).flatMap(fieldsOf);
  const fieldsOf = ({ selectionSet }: FieldNode): readonly FieldNode[] =>
    fieldsIn(selectionSet, fragments);
  const page = fieldNodes.flatMap(fieldsOf);
  const entries = [...below(page, 'nodes'), ...below(below(page, 'edges'), 'node')];
  const namesOf = (fields: readonly FieldNode[]) => fields.map(({ name }) => name.value);
  return { ofPage: namesOf(page), ofEntries: namesOf(entries) };
}

/** Requested fields of a field that is one object. */
export function fieldsBelow({ fieldNodes, fragments }: FieldInfo): readonly string[] {
  const fields = fieldNodes.flatMap(({ selectionSet }) => fieldsIn(selectionSet, fragments));
  return fields.map(({ name }) => name.value);
}

function fieldsIn(set: SelectionSetNode | undefined, fragments: Fragments): readonly FieldNode[] {
  return (set?.selections ?? []).flatMap((selection) => {
    if (selection.kind === Kind.FIELD) return [selection];
    if (selection.kind === Kind.INLINE_FRAGMENT) return fieldsIn(selection.selectionSet, fragments);
    return fieldsIn(fragments[selection.name.value]?.selectionSet, fragments);
  });
}
