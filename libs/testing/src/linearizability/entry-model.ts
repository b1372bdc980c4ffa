/** The content of all keys, and the effect of an operation on it. */
import type { Act, Told, ToldAct } from './acts.ts';
import type { Compare, Seen, TransactionStep } from './several-keys.ts';

export interface Entry {
  readonly value: string;
  readonly version: number;
  readonly modRevision: number;
  readonly createRevision: number;
}

export type Entries = ReadonlyMap<string, Entry>;

export const INTEGER = /^-?\d{1,16}$/;
const ABSENT = { value: undefined, version: 0, modRevision: 0, createRevision: 0 };
const FIELDS = ['value', 'version', 'modRevision', 'createRevision'] as const;

export type ReplayRule =
  /** The wrong list of steps was carried out. */
  | 'branch'
  /** Only some of the keys of one change appear changed. */
  | 'half-applied'
  /** An earlier change is not visible. */
  | 'missed'
  /** A later change is visible. */
  | 'torn'
  /** Something is visible that does not exist. */
  | 'phantom'
  /** A version, a sum, a count, or whether a key existed is wrong. */
  | 'answer';

export interface Contradiction {
  readonly rule: ReplayRule;
  readonly reason: string;
  /** The keys on which the contradiction depends. */
  readonly keys: readonly string[];
}

/** Applies an answered operation to `entries`. Returns why its answer is impossible, if it is. */
export function replay(entries: Map<string, Entry>, act: ToldAct): Contradiction | undefined {
  const { success, failure, told } = act;
  const wrongBranch = contradictionOfCompares(entries, act);
  if (wrongBranch !== undefined) return wrongBranch;
  let deleted = 0;
  const steps = told.succeeded ? success : failure;
  for (const [place, step] of steps.entries()) {
    const { key } = step;
    const { existed, after } = told.steps[place] ?? {};
    const had = entries.get(key);
    if (existed !== undefined && existed !== (had !== undefined)) {
      const reason = `"${key}" was told to have ${existed ? '' : 'not '}existed: ${text(had)}`;
      return { rule: 'answer', reason, keys: [key] };
    }
    apply(entries, step, told.revision);
    if (step.kind === 'delete' && had !== undefined) deleted += 1;
    const has = entries.get(key);
    if (after !== undefined && !agrees(has, after)) return contradiction(key, after, has, told);
  }
  if (told.deleted === undefined || told.deleted === deleted) return undefined;
  const reason = `${told.deleted} keys were told to be deleted, and ${deleted} were there`;
  return { rule: 'answer', reason, keys: steps.map(({ key }) => key) };
}

function contradictionOfCompares(
  entries: Entries,
  { compares, told }: ToldAct,
): Contradiction | undefined {
  if (holdAll(compares, entries) !== told.succeeded) {
    const reason = `the ${told.succeeded ? 'first' : 'other'} branch was told, and its compares say otherwise`;
    return { rule: 'branch', reason, keys: compares.map(({ key }) => key) };
  }
  if (told.failed === undefined) return undefined;
  for (const [place, compare] of compares.entries()) {
    const { key } = compare;
    const entry = entries.get(key);
    const failed = told.failed.get(place);
    if (holds(compare, entry) !== (failed === undefined)) {
      const was = failed ? 'failed, and holds' : 'held, and does not';
      const reason = `a compare was told to have ${was}: ${JSON.stringify(compare)}, of ${text(entry)}`;
      return { rule: 'branch', reason, keys: [key] };
    }
    if (failed && !agrees(entry, failed)) return contradiction(key, failed, entry, told);
  }
  return undefined;
}

/** The content after an operation without an answer. The same object if it changes nothing. */
export function carriedOut(before: Entries, act: Act, at: number): Entries {
  const steps = holdAll(act.compares, before) ? act.success : act.failure;
  const isRefused = steps.some((step) => {
    const { value = '0' } = before.get(step.key) ?? {};
    return step.kind === 'add' && !INTEGER.test(value);
  });
  if (isRefused) return before;
  const after = new Map(before);
  let hasChanged = false;
  for (const step of steps) hasChanged = apply(after, step, at) || hasChanged;
  return hasChanged ? after : before;
}

/** Returns whether the step has changed its key. */
function apply(entries: Map<string, Entry>, step: TransactionStep, at: number): boolean {
  if (step.kind === 'get') return false;
  if (step.kind === 'delete') return entries.delete(step.key);
  const had = entries.get(step.key);
  const value = step.kind === 'put' ? step.value : String(Number(had?.value ?? 0) + step.by);
  const version = (had?.version ?? 0) + 1;
  const createRevision = had?.createRevision ?? at;
  entries.set(step.key, { value, version, modRevision: at, createRevision });
  return true;
}

export function holdAll(compares: readonly Compare[], entries: Pick<Entries, 'get'>): boolean {
  return compares.every((compare) => holds(compare, entries.get(compare.key)));
}

function holds({ target, relation, operand }: Compare, entry: Entry | undefined): boolean {
  if (target === 'value') {
    return entry !== undefined && (entry.value === operand) === (relation === 'equal');
  }
  const number = target === 'decimal' ? Number(entry?.value) : numberOf(target, entry);
  if (relation === 'less') return number < operand;
  if (relation === 'greater') return number > operand;
  return (number === operand) === (relation === 'equal');
}

function numberOf(
  target: Exclude<Compare['target'], 'value' | 'decimal'>,
  entry: Entry | undefined,
): number {
  if (entry === undefined) return 0;
  switch (target) {
    case 'version':
      return entry.version;
    case 'create-revision':
      return entry.createRevision;
    case 'mod-revision':
      return entry.modRevision;
    case 'exists':
      return 1;
    default:
      return target satisfies never;
  }
}

function agrees(entry: Entry | undefined, seen: Partial<Seen>): boolean {
  return FIELDS.every((field) => {
    return seen[field] === undefined || seen[field] === (entry ?? ABSENT)[field];
  });
}

function contradiction(
  key: string,
  seen: Partial<Seen>,
  entry: Entry | undefined,
  { revision, steps }: Told,
): Contradiction {
  const reason = `"${key}" was told as ${text(seen)}, and is ${text(entry)} at ${revision}`;
  const keys = [key];
  const { modRevision } = seen;
  const has = entry?.modRevision ?? 0;
  if (modRevision === undefined || modRevision === has) return { rule: 'answer', reason, keys };
  if (modRevision > revision) return { rule: 'torn', reason, keys };
  if (modRevision > has) return { rule: 'phantom', reason, keys };
  const isSeenElsewhere = steps.some(({ after }) => after?.modRevision === has);
  return { rule: isSeenElsewhere ? 'half-applied' : 'missed', reason, keys };
}

function text(entry: Partial<Seen> | undefined): string {
  if (entry === undefined || entry.modRevision === 0) return 'absent';
  const fields = FIELDS.filter((field) => entry[field] !== undefined);
  return fields.map((field) => `${field} ${String(entry[field]).slice(0, 40)}`).join(', ');
}
