/** GraphQL by POST, with subscriptions as server-sent events. An operation that the schema lacks goes by REST. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { OperationName, ReplyOf, RequestOf } from '@kvstore/client';
import type { Dice } from '@kvstore/testing';
import { buildSchema, type GraphQLSchema, OperationTypeNode } from 'graphql';
import { lt } from 'semver';
import { fixturePath, NEWEST_RELEASE, NEWEST_VERSION } from '../../../releases/fixtures.ts';
import { root } from '../../../support/member.ts';
import type { Scene } from '../callers/caller.ts';
import { takeDrawnFields, withDrawnFields } from './drawn-fields.ts';
import { GRAPHQL_FIELDS, type GraphqlField, WATCH_FIELD } from './graphql-fields.ts';
import { errorOf, type Http, type HttpRequest } from './http.ts';
import { RestWire } from './rest-wire.ts';
import {
  ENUM_FIELDS,
  type Fields,
  mapMembers,
  type WatchReply,
  type WatchRequest,
  type Wire,
} from './wire.ts';

const SCHEMA = buildSchema(readFileSync(join(root, 'schema.graphql'), 'utf8'));
const RELEASED_SCHEMA = buildSchema(
  readFileSync(fixturePath(NEWEST_RELEASE, 'schema.graphql'), 'utf8'),
);
const ARGUMENT_NAMES: Readonly<Record<string, string>> = {
  limit: 'first',
  cursor: 'after',
  if_exists: 'exists',
  if_revision_match: 'modRevision',
  if_value_match: 'text',
  if_version_match: 'version',
};
/** The first three choose the selection. A subscription has no interval for its progress messages. */
const NO_ARGUMENTS = ['count_only', 'keys_only', 'with_total', 'progress_ms'];

export class GraphqlWire implements Wire {
  readonly #http: Http;
  readonly #scene: Scene;
  readonly #dice: Dice;

  constructor(http: Http, scene: Scene, dice: Dice) {
    this.#http = http;
    this.#scene = scene;
    this.#dice = dice;
  }

  async call<Name extends OperationName>(name: Name, request: RequestOf<Name>, timeoutMs: number) {
    const field = GRAPHQL_FIELDS[name];
    const needsRemoveTtl = (request as Fields)['ttl_seconds'] === 0;
    if (field === undefined || (needsRemoveTtl && lt(this.#scene.version, '0.8.0')))
      return new RestWire(this.#http).call(name, request, timeoutMs);
    const { text } = await this.#http.send(this.#requestOf(field, request as Fields), timeoutMs);
    return this.#replyOf(field, request as Fields, JSON.parse(text) as Fields) as ReplyOf<Name>;
  }

  async *watch(request: WatchRequest, signal: AbortSignal) {
    const events = this.#http.events(this.#requestOf(WATCH_FIELD, { ...request }), signal);
    for await (const { data } of events) {
      yield this.#replyOf(WATCH_FIELD, { ...request }, data) as WatchReply;
    }
  }

  close(): void {
    // Idle connections do not keep the process alive.
  }

  #requestOf(field: GraphqlField, request: Fields): HttpRequest {
    const schema = this.#scene.version === NEWEST_VERSION ? RELEASED_SCHEMA : SCHEMA;
    const { query: fixed, variables } = documentOf(schema, field, request);
    const query = withDrawnFields(schema, fixed, request, this.#dice);
    const headers = { 'content-type': 'application/json' };
    return {
      method: 'POST',
      path: '/graphql',
      headers,
      body: JSON.stringify({ query, variables }),
    };
  }

  #replyOf(field: GraphqlField, request: Fields, result: Fields): unknown {
    if ('errors' in result) throw errorOf(result);
    for (const reason of takeDrawnFields(result['data'], request))
      this.#scene.history.violations.push({ rule: 'fields', reason, calls: [] });
    return replyOf(field, result['data'] as Fields);
  }
}

function documentOf(schema: GraphQLSchema, { name, selection }: GraphqlField, request: Fields) {
  const fieldOf = (kind: OperationTypeNode) => schema.getRootType(kind)?.getFields()[name];
  const kind = Object.values(OperationTypeNode).find(fieldOf)!;
  const fields = Object.entries(request).filter(([member]) => !NO_ARGUMENTS.includes(member));
  const keepsName = (member: string) =>
    member in ARGUMENT_NAMES && fieldOf(kind)?.args.some((it) => it.name === member);
  const input = mapMembers(Object.fromEntries(fields), (member, value) =>
    keepsName(member) ? [member, value] : toArgument(member, value),
  ) as Fields;
  const variables = kind === OperationTypeNode.MUTATION ? { input } : input;
  const given = Object.keys(variables);
  const typeOf = (each: string) => String(fieldOf(kind)?.args.find((it) => it.name === each)?.type);
  const list = (items: readonly string[]) => (items.length === 0 ? '' : `(${items.join()})`);
  const declared = list(given.map((each) => `$${each}: ${typeOf(each)}`));
  const passed = list(given.map((each) => `${each}: $${each}`));
  const selected = typeof selection === 'string' ? selection : selection(request);
  return { query: `${kind} ${declared} { ${name}${passed} { ${selected} } }`, variables };
}

function toArgument(name: string, value: unknown): [string, unknown] {
  if (typeof value === 'string') {
    if (name === 'value') return ['text', value];
    if (name === 'patch') return [name, JSON.parse(value)];
    if (ENUM_FIELDS.has(name)) return [name, value.toUpperCase()];
  }
  if (name === 'ttl_seconds' && value === 0) return ['removeTtl', true];
  // An operation of a transaction has one set of conditions, and not a list.
  if (name === 'conditions' && Array.isArray(value)) return [name, value[0]];
  const camelCase = name.replaceAll(/_(.)/g, (_all, letter: string) => letter.toUpperCase());
  return [ARGUMENT_NAMES[name] ?? camelCase, value];
}

function replyOf({ name, reply }: GraphqlField, data: Fields): unknown {
  const value = data[name];
  return mapMembers(reply ? reply(value as never) : value, (member, each) => [
    member.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
    member === 'type' || member === 'removed' ? String(each).toLowerCase() : each,
  ]);
}
