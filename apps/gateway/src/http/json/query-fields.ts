/**
 * Parses the request fields of a route that are query parameters: those that are neither in the
 * path nor in the body. A few fields are in the query even if the body is the whole message. A
 * field that ends in `_seconds` is a duration, and its parameter omits that suffix. Unless they are
 * in the body, the idempotency key and conditions other than `if_version` are sent as headers, as
 * on the single-key routes. Throws `FailureException`.
 */
import {
  enumChoices,
  enumValue,
  type FieldSchema,
  type MessageSchema,
  numberRange,
  requestFault,
  type Route,
} from '@kvstore/api';
import { refuse } from '@kvstore/contract';
import { parseDuration } from '@kvstore/std';
import { parseBoolean, refuseEmptyTime, refuseParameter } from '../parameters.ts';
import type { ParameterTable, Query } from '../query.ts';
import { takesValueForm } from './value-form.ts';

/**
 * Fields that are in the query even if a route has a body, because they say where and how a request
 * is carried out.
 */
const ALWAYS_IN_QUERY: ReadonlySet<string> = new Set(['namespace', 'consistency', 'min_revision']);
const SECONDS_SUFFIX = '_seconds';
const NOT_IN_QUERY: ReadonlySet<string> = new Set(['conditions', 'idempotency_key']);

export interface QueryFields {
  /**
   * The allowed parameters. Besides the request's fields, there are up to three that `read`
   * ignores: `timeout`, `if_version` (a condition that is passed in the query) and `values` (the
   * form of stored values in the answer).
   */
  readonly table: ParameterTable;
  /** Returns the parameters present in `query`, keyed by field name. */
  read(query: Query): Record<string, unknown>;
}

export function queryFields(request: MessageSchema, route: Route): QueryFields {
  const { fields } = request;
  const inPath = pathFields(route.path);
  // `route.body` names the field that is sent as the body, or is `*`.
  const isWholeMessageInBody = route.body === '*';
  const isQueryField = ({ name }: FieldSchema): boolean => {
    if (inPath.has(name) || name === route.body || NOT_IN_QUERY.has(name)) return false;
    return isWholeMessageInBody ? ALWAYS_IN_QUERY.has(name) : true;
  };
  const parameters = fields
    .filter(isQueryField)
    .map((field) => [parameterOf(field), field] as const);
  const tableEntries = parameters.map(([name, { rule }]) => [
    name,
    rule === 'list' ? 'repeated' : 'single',
  ]);
  const hasConditions = !isWholeMessageInBody && fields.some(({ name }) => name === 'conditions');
  return {
    table: {
      ...(Object.fromEntries(tableEntries) as ParameterTable),
      ...(hasConditions && { if_version: 'single' }),
      ...(takesValueForm(request) && { values: 'single' }),
      timeout: 'single',
    },
    read: (query) => {
      for (const [name, { rule, type }] of parameters) {
        if (rule === 'required' && query.get(name) === undefined) refuseMissing(name, type);
      }
      const given: Record<string, unknown> = {};
      for (const [name, field] of parameters) {
        if (query.get(name) !== undefined) given[field.name] = valueOf(query, name, field);
      }
      const fault = requestFault(request.marks, given);
      return fault === undefined ? given : refuseParameter(fault.field, fault.text);
    },
  };
}

/** The names in a path template. */
export function pathFields(path: string): ReadonlySet<string> {
  return new Set(Array.from(path.matchAll(/\{(\w+)/g), ([, name]) => name as string));
}

function parameterOf({ name, type }: FieldSchema): string {
  return type === 'int64' && name.endsWith(SECONDS_SUFFIX)
    ? name.slice(0, -SECONDS_SUFFIX.length)
    : name;
}

function valueOf(query: Query, name: string, field: FieldSchema): unknown {
  if (field.rule === 'list')
    return query.getAll(name).map((text) => parseScalar(text, name, field));
  return parseScalar(query.get(name) ?? '', name, field);
}

const INTEGER = /^\d{1,16}$/;
const DECIMAL = /^-?\d+(\.\d+)?(e[+-]?\d+)?$/i;

function parseScalar(text: string, name: string, field: FieldSchema): unknown {
  const { type } = field;
  if (name === 'time' && text === '') refuseEmptyTime();
  if (type === 'text') return text;
  if (typeof type === 'object' && type.is === 'enum') {
    return enumValue(type, text) ?? refuseParameter(name, `must be ${enumChoices(type)}`);
  }
  if (type === 'bool') return parseBoolean(text, name);
  // The names differ only for a duration, whose parameter omits the suffix `_seconds`.
  if (name !== field.name) return parseSeconds(text, name);
  // The field is a number. The cast only satisfies the compiler: the range is that of the actual
  // type.
  const { max, shown } = numberRange(type as 'uint64');
  const pattern = type === 'double' ? DECIMAL : INTEGER;
  if (!pattern.test(text)) return refuseParameter(name, `must be ${shown}`);
  const value = Number(text);
  return Math.abs(value) <= max ? value : refuseParameter(name, `must be ${shown}`);
}

/** Parses a duration into seconds. `none` becomes 0, as the request message expects. */
function parseSeconds(text: string, name: string): number {
  if (text === 'none') return 0;
  const seconds = (parseDuration(text) ?? NaN) / 1_000;
  if (Number.isInteger(seconds) && seconds > 0) return seconds;
  return refuseParameter(
    name,
    'must be none, or a duration of whole seconds, such as 30s or 1h30m',
  );
}

function refuseMissing(name: string, type: FieldSchema['type']): never {
  const what = type === 'int64' ? ': none, or a duration such as 30m' : '';
  const detail = `The query parameter ${name} is missing${what}.`;
  refuse(detail);
}
