/**
 * The role of a store as the REST API returns it. Fields are absent if they are unset, or unknown
 * to that store's release.
 */
import type { Mirror } from '@kvstore/api';

export type Status = { readonly [Field in keyof Mirror]?: Mirror[Field] | undefined };
