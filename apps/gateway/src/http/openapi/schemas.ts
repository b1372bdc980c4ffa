/**
 * JSON Schemas of the declared messages, as they appear in HTTP requests and responses. Each schema
 * becomes an OpenAPI component that is named after its message.
 *
 * The JSON form also has properties that the messages do not declare: `json` as an alternative to
 * `value`, `encoding` for binary fields, and a lease's `ttl`.
 */
import {
  declarationTexts,
  type EnumSchema,
  type FieldSchema,
  type MessageSchema,
  numberRange,
  takesJsonValue,
} from '@kvstore/api';
import { assert } from '@kvstore/std';
import { RELATIONS } from '../json/transaction-body.ts';
import { hasTypedValue } from '../json/value-form.ts';

export type Schema = Readonly<Record<string, unknown>>;
type Side = 'request' | 'answer';

/**
 * In a response, a field is normally required unless it is a map or is declared optional. The
 * messages below are exceptions: only the listed fields are required.
 */
const REQUIRED_OVERRIDES: Readonly<Record<string, readonly string[]>> = {
  // An entry has no value in a `keys_only` listing, or if it records a removal in a key's history.
  Entry: ['key', 'mod_revision'],
  // A change that removes a key has only these fields.
  Change: ['type', 'namespace', 'key', 'mod_revision'],
  ListResponse: ['entries', 'revision'],
  PutResponse: ['key', 'namespace', 'version', 'revision', 'created_at', 'updated_at'],
  BatchGetResult: ['key', 'status'],
  UserDeleteResponse: ['access_revision', 'existed'],
};

/**
 * Responses that show unknown values as null instead of leaving them out. So even their optional
 * fields are required.
 */
const RESPONSES_WITH_NULLS: ReadonlySet<string> = new Set([
  'StatusResponse',
  'GroupStatus',
  'MemberStatus',
  'Members',
  'Member',
]);

/** Fields of `RESPONSES_WITH_NULLS` responses that are still omitted instead of null. */
const OMITTED_FIELDS: ReadonlySet<string> = new Set(['Members.warning']);

/**
 * Overrides two properties of `Compare`, because REST also accepts operator symbols, and numbers or
 * booleans in `value`.
 */
const COMPARE_OVERRIDES: Readonly<Record<string, Schema>> = {
  op: {
    type: 'string',
    enum: Object.entries(RELATIONS).flat(),
    description: 'The comparison operator. Default: `=`.',
  },
  value: {
    type: ['string', 'number', 'boolean'],
    description:
      'The operand to compare with: text or a number for the target `value`, a boolean for `exists`, otherwise a number.',
  },
};

const LEASE_TTL: Schema = {
  type: ['string', 'integer'],
  description:
    'The time to live of the lease: a duration such as `30s`, or a number of seconds. Set either this or `ttl_seconds`.',
};

export class Schemas {
  readonly components: Record<string, Schema> = {};
  readonly #comments = declarationTexts().comments;
  /** Whether each component describes a request or a response, by message name. */
  readonly #sides = new Map<string, Side>();

  /** Adds the component if it is missing, and returns a reference to it. */
  responseSchema(message: MessageSchema): Schema {
    return this.#reference(message, 'answer');
  }

  /** The schema of a request body. It leaves out `urlFields`, which are sent in the URL. */
  requestBodySchema(message: MessageSchema, urlFields: ReadonlySet<string>): Schema {
    return this.#reference(message, 'request', urlFields);
  }

  /** The schema of a single value, without the field's description. */
  valueSchema(type: FieldSchema['type'], side: Side): Schema {
    if (typeof type === 'object') {
      return type.is === 'message' ? this.#reference(type, side) : enumOf(type);
    }
    switch (type) {
      case 'text':
      case 'bytes':
        return { type: 'string' };
      case 'bool':
        return { type: 'boolean' };
      case 'double':
        return { type: 'number', format: 'double' };
      case 'time':
        return { type: 'string', format: 'date-time' };
      default: {
        if (side === 'answer') return { type: 'integer' };
        const { min, max } = numberRange(type);
        return { type: 'integer', minimum: min, maximum: max };
      }
    }
  }

  #reference(message: MessageSchema, side: Side, urlFields?: ReadonlySet<string>): Schema {
    const { name } = message;
    if (!this.#sides.has(name)) {
      this.#sides.set(name, side);
      this.components[name] = this.#objectSchema(message, side, urlFields ?? new Set());
    }
    // One component cannot describe both the required fields of a request and those of a response.
    assert(
      this.#sides.get(name) === side,
      `${name} must not be used in both a request and a response`,
    );
    return { $ref: `#/components/schemas/${name}` };
  }

  #objectSchema(message: MessageSchema, side: Side, urlFields: ReadonlySet<string>): Schema {
    const fields = message.fields.filter(({ name }) => !urlFields.has(name));
    const properties = fields.map((field) => [
      field.name,
      this.#propertySchema(message, field, side),
    ]);
    const required = fields.filter((field) => isRequired(message, field, side));
    return {
      type: 'object',
      ...this.#descriptionOf(message.name),
      properties: {
        ...Object.fromEntries(properties),
        ...(message.name === 'Compare' && COMPARE_OVERRIDES),
        ...(message.name === 'LeaseGrantRequest' && { ttl: LEASE_TTL }),
        ...(side === 'request' && takesJsonValue(message) && { json: JSON_VALUE }),
        ...(side === 'answer' && hasTypedValue(message) && { json: RESPONSE_JSON_VALUE }),
        ...(message.hasBytes && { encoding: ENCODING }),
      },
      ...(required.length > 0 && { required: required.map(({ name }) => name) }),
      ...(side === 'request' && { additionalProperties: false }),
    };
  }

  #propertySchema(message: MessageSchema, field: FieldSchema, side: Side): Schema {
    const value = this.#fieldTypeSchema(field, side);
    const isNullable = side === 'answer' && showsNull(message, field);
    return {
      ...(isNullable ? orNull(value) : value),
      ...this.#descriptionOf(`${message.name}.${field.name}`),
    };
  }

  #fieldTypeSchema({ type, rule }: FieldSchema, side: Side): Schema {
    if (rule === 'map') return { type: 'object', additionalProperties: { type: 'string' } };
    const single = this.valueSchema(type, side);
    return rule === 'list' ? { type: 'array', items: single } : single;
  }

  #descriptionOf(name: string): Schema {
    const description = this.#comments[name];
    return description === undefined ? {} : { description };
  }
}

const JSON_VALUE: Schema = {
  description:
    'The value as JSON, instead of `value`. Numbers keep their full precision, and the content type is `application/json` by default.',
};

const RESPONSE_JSON_VALUE: Schema = {
  description: 'The value as JSON. Replaces `value` if the request has `values=json`.',
};

const ENCODING: Schema = {
  type: 'string',
  enum: ['utf8', 'base64'],
  description: 'The text encoding of the binary fields of this object. Default: `utf8`.',
};

function isRequired(message: MessageSchema, { name, rule }: FieldSchema, side: Side): boolean {
  // A lease grant may give `ttl` instead of `ttl_seconds`, so neither is required.
  if (side === 'request') return rule === 'required' && message.name !== 'LeaseGrantRequest';
  if (RESPONSES_WITH_NULLS.has(message.name)) return !OMITTED_FIELDS.has(`${message.name}.${name}`);
  return (
    REQUIRED_OVERRIDES[message.name]?.includes(name) ?? (rule !== 'optional' && rule !== 'map')
  );
}

/**
 * Whether a response may have null in this field. `cluster_id` is null while the id is unknown,
 * even where the field is not declared optional.
 */
function showsNull({ name }: MessageSchema, { rule, name: field }: FieldSchema): boolean {
  return RESPONSES_WITH_NULLS.has(name) && (rule === 'optional' || field === 'cluster_id');
}

function orNull(schema: Schema): Schema {
  const { type } = schema;
  return typeof type === 'string'
    ? { ...schema, type: [type, 'null'] }
    : { anyOf: [schema, { type: 'null' }] };
}

/** The value 0 means "none" and has no name in JSON. */
function enumOf({ numbers }: EnumSchema): Schema {
  const names = [...numbers].filter(([, number]) => number !== 0);
  return { type: 'string', enum: names.map(([name]) => name.toLowerCase()) };
}
