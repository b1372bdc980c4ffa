/** Content negotiation (RFC 9110, 12.5.1) between the few existing representations. */
import { failure, FailureException } from '@kvstore/contract';

export const ENTRY_TYPE = 'application/vnd.kvstore.entry+json';
export const EVENT_STREAM = 'text/event-stream';
/**
 * The media types of a GraphQL response. The first lets a client tell a refused request from a
 * server failure.
 */
export const GRAPHQL_TYPES = ['application/graphql-response+json', 'application/json'] as const;

interface MediaRange {
  readonly type: string;
  readonly quality: number;
}

/**
 * Whether a GET of a key asks for the entry (value and metadata as JSON) instead of the raw value.
 * A raw value may have any media type, so any type outside `application/vnd.kvstore` counts as
 * asking for the raw value. Throws if the client accepts neither.
 */
export function wantsEntry(accept: string | undefined): boolean {
  if (accept === undefined || !accept.toLowerCase().includes('vnd.kvstore')) return false;
  const ranges = parse(accept);
  const entryQuality = ranges.find((range) => range.type === ENTRY_TYPE)?.quality ?? 0;
  const rawRanges = ranges.filter(
    (range) => range.type !== ENTRY_TYPE && !isKvStoreType(range.type),
  );
  const rawQuality = Math.max(0, ...rawRanges.map((range) => range.quality));
  if (entryQuality === 0 && rawQuality === 0)
    throw notAcceptable(`the stored value, or ${ENTRY_TYPE}`);
  return entryQuality >= rawQuality && entryQuality > 0;
}

/** Throws unless the client accepts JSON, for answers that have no other representation. */
export function requireJson(accept: string | undefined): void {
  if (!acceptsJson(accept)) throw notAcceptable('application/json');
}

export function acceptsJson(accept: string | undefined): boolean {
  if (accept === undefined || accept === '*/*' || accept === 'application/json') return true;
  return parse(accept).some(
    ({ type, quality }) =>
      quality > 0 && (type === '*/*' || type === 'application/*' || type === 'application/json'),
  );
}

/**
 * Whether the request is a browser navigation. The test looks for XHTML, which only a navigation
 * names in `Accept`. Accepting HTML would prove nothing: scripts in a page accept anything by
 * default, and some HTTP libraries name `text/html`.
 */
export function isBrowserNavigation(accept: string | undefined): boolean {
  return accept?.includes('application/xhtml+xml') === true;
}

/** Whether a GET of `/graphql` asks for the page and not for the answer to a query. */
export function prefersHtmlToJson(accept: string | undefined): boolean {
  return prefersToJson(accept, 'text/html');
}

/**
 * Whether a request to `/graphql` prefers server-sent events to JSON. Merely accepting them is not
 * enough, because the urql client does so with every query.
 */
export function prefersEventStream(accept: string | undefined): boolean {
  return prefersToJson(accept, EVENT_STREAM);
}

/** Whether a request to `/graphql` names server-sent events at all. A subscription then gets them. */
export function acceptsEventStream(accept: string | undefined): boolean {
  if (accept?.toLowerCase().includes(EVENT_STREAM) !== true) return false;
  return preferredMediaType(accept, [EVENT_STREAM]) !== undefined;
}

function prefersToJson(accept: string | undefined, type: string): boolean {
  if (accept?.toLowerCase().includes(type) !== true) return false;
  return preferredMediaType(accept, [type, ...GRAPHQL_TYPES]) === type;
}

/**
 * The type in `types` that the client names with the highest weight. On a tie, the one that comes
 * first in `accept` wins.
 */
export function preferredMediaType<T extends string>(
  accept: string | undefined,
  types: readonly T[],
): T | undefined {
  if (accept === undefined || accept === '*/*') return undefined;
  const named = parse(accept).filter(({ quality }) => quality > 0);
  named.sort((a, b) => b.quality - a.quality);
  return named.map(({ type }) => types.find((each) => each === type)).find(Boolean);
}

/** Whether a weighted list, such as Accept-Encoding, has `token` or `*`. */
export function acceptsToken(field: string | undefined, token: string): boolean {
  if (field === undefined) return false;
  const named = parse(field);
  const range = named.find(({ type }) => type === token) ?? named.find(({ type }) => type === '*');
  return range !== undefined && range.quality > 0;
}

function isKvStoreType(type: string): boolean {
  return type.startsWith('application/vnd.kvstore');
}

function notAcceptable(offered: string): FailureException {
  return new FailureException(failure('NOT_ACCEPTABLE', `This resource is offered as ${offered}.`));
}

function parse(accept: string): readonly MediaRange[] {
  return accept.split(',').map((part) => {
    const [type = '', ...parameters] = part.split(';').map((text) => text.trim().toLowerCase());
    const weight = parameters.find((parameter) => parameter.startsWith('q='));
    const quality = weight === undefined ? 1 : Number(weight.slice(2));
    return { type, quality: quality >= 0 && quality <= 1 ? quality : 0 };
  });
}
