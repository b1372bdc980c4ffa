/**
 * Chooses the content type for a value in a response, normally the stored type. The exception is a
 * browser that opens a UTF-8 value as a page: a value stored with no type, curl's default type or
 * bare `text/plain` is sent as UTF-8 text. Otherwise the browser would download the value or guess
 * its encoding.
 */
import { isUtf8 } from 'node:buffer';
import type { KvEntry } from '@kvstore/cluster-client';
import { DEFAULT_CONTENT_TYPE } from '@kvstore/service';
import { isBrowserNavigation } from '../accept.ts';

const GENERIC_TYPES: ReadonlySet<string> = new Set([
  DEFAULT_CONTENT_TYPE,
  'application/x-www-form-urlencoded',
  'text/plain',
]);

export function shownType(accept: string | undefined, { contentType, value }: KvEntry): string {
  if (!isBrowserNavigation(accept) || !GENERIC_TYPES.has(contentType)) return contentType;
  return isUtf8(value) ? 'text/plain; charset=utf-8' : contentType;
}
