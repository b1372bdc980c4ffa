/**
 * Positions and names that all layers share, as branded types with asserting constructors. So a
 * `Term` cannot be passed as a `LogIndex`, and all numbers are within 0..2^53-1.
 */
import { assert } from './assert.ts';

declare const brand: unique symbol;
type Branded<Base, Name extends string> = Base & { readonly [brand]: Name };

/** Position in the log of one group. The first entry has index 1. 0 means "before the log". */
export type LogIndex = Branded<number, 'LogIndex'>;
/** Raft term, from 1. 0 means "before any term". */
export type Term = Branded<number, 'Term'>;
/** Grows by one per command that changes something. 0 means "nothing written yet". */
export type Revision = Branded<number, 'Revision'>;
/** Hash chain over the log, 53 bits (`chain.ts`). 0 is the chain before the first entry. */
export type Chain = Branded<number, 'Chain'>;
/**
 * The time that the leader stamps into entries ("log time"), in milliseconds since the Unix epoch.
 */
export type LogTimeMs = Branded<number, 'LogTimeMs'>;
/** A member, with one consensus process and one storage: `[a-z0-9][a-z0-9-]{0,31}`. */
export type NodeId = Branded<string, 'NodeId'>;

export function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

export function logIndex(value: number): LogIndex {
  assert(isCount(value), 'a log index must be an integer from 0 to 2^53-1');
  return value as LogIndex;
}

export function term(value: number): Term {
  assert(isCount(value), 'a term must be an integer from 0 to 2^53-1');
  return value as Term;
}

export function revision(value: number): Revision {
  assert(isCount(value), 'a revision must be an integer from 0 to 2^53-1');
  return value as Revision;
}

export function chain(value: number): Chain {
  assert(isCount(value), 'a chain must be an integer from 0 to 2^53-1');
  return value as Chain;
}

export function logTimeMs(value: number): LogTimeMs {
  assert(isCount(value), 'a log time must be an integer from 0 to 2^53-1');
  return value as LogTimeMs;
}

const NODE_ID = /^[a-z0-9][a-z0-9-]{0,31}$/;

export function isNodeId(value: string): value is NodeId {
  return NODE_ID.test(value);
}

export function nodeId(value: string): NodeId {
  assert(isNodeId(value), 'node id must match [a-z0-9][a-z0-9-]{0,31}');
  return value;
}

/** A position in the log, with the chain up to and including it. */
export interface LogPosition {
  readonly index: LogIndex;
  readonly term: Term;
  readonly chain: Chain;
}

export const LOG_START: LogPosition = { index: logIndex(0), term: term(0), chain: chain(0) };
