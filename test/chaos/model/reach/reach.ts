/** What the model has to use: each public method of the client, and each field of the requests of its operations. */
import { MODELLED_OPERATIONS } from '../actions/catalogue.ts';
import { RECORDED_METHODS, VIEW_METHODS } from './client-methods.ts';
import { fieldsByPath } from './request-fields.ts';

const NO_CONTENT_ENCODING = 'The values of the model are JSON text, without a compression.';
const NO_TAGS = 'The change log of the model has no tags. Only a script writes some.';
const BY_CLIENT = 'Only the client sets it, in';
const FOR_COLLECTIONS = 'Only collections call it.';
const NEAR_DEADLINE = 'Only a scan that runs out of time has a next page.';

/** The reason for each name that the model does not use. A field without a message stands for all of that name. */
export const EXEMPTIONS: Readonly<Record<string, string>> = {
  namespace: 'The change log covers the default one. Series, jobs and scripts use others.',
  idempotency_key: 'The client and `RetryingWire` add it to the requests of the actions.',
  content_encoding: NO_CONTENT_ENCODING,
  tags: NO_TAGS,
  'AggregateRequest.cursor': NEAR_DEADLINE,
  'UsageRequest.cursor': NEAR_DEADLINE,
  'BatchPutRequest.in_order': `${BY_CLIENT} \`burstOfPuts\`.`,
  'BatchPutEntry.delete': `${BY_CLIENT} \`burstOfPuts\`.`,
  'LockAcquireRequest.wait': `${BY_CLIENT} \`withLock\`.`,
  'WatchRequest.lease': `${BY_CLIENT} the script \`heldLock\`.`,
  'WatchRequest.lease_only': `${BY_CLIENT} the script \`heldLock\`.`,
  'WatchRequest.consistency': 'It matters only in a standby region: see test/regions.',
  'ChangesRequest.sink': 'The model has no sinks: see test/data.',
  'ChangesRequest.large_value': 'It serves the consumers of sinks: see test/data.',
  'SeriesGetRequest.time':
    'The change log lacks the times of series. One function converts the time of every read.',
  'TraverseRequest.eq': 'It needs an index of two fields, and those of the model have one.',
  'KvClient.addIndex': 'The people of the model may not add indexes.',
  'View.continuing': 'Only the hooks for React call it.',
  'Entry.bytes': 'The values of the model are text.',
  'Entry.toJSON': 'It converts what an entry has, and asks the store nothing.',
  'Entry.as': FOR_COLLECTIONS,
  'Entry.unreadable': FOR_COLLECTIONS,
};

const FIELDS = fieldsByPath([...MODELLED_OPERATIONS, 'Watch']);
const ALL_FIELDS = [...new Set(FIELDS.values())];

export const ALL_NAMES = [...RECORDED_METHODS, ...VIEW_METHODS, ...ALL_FIELDS];

/** A name without its class or message. */
export function memberOf(name: string): string {
  return name.slice(name.indexOf('.') + 1);
}

export function isExempt(name: string): boolean {
  return (
    Object.hasOwn(EXEMPTIONS, name) ||
    (ALL_FIELDS.includes(name) && Object.hasOwn(EXEMPTIONS, memberOf(name)))
  );
}

/** The methods and fields that are neither among these, nor exempt. */
export function unusedNames(methods: ReadonlySet<string>, paths: Iterable<string>): string[] {
  const fields = new Set(Array.from(paths, (path) => FIELDS.get(path)));
  const unused = [
    ...RECORDED_METHODS.filter((name) => !methods.has(name)),
    ...ALL_FIELDS.filter((name) => !fields.has(name)),
  ];
  return unused.filter((name) => !isExempt(name));
}
