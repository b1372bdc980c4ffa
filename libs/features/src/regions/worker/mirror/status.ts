/** The role of a store as REST answers it. Unset fields are absent, and so are those that its release lacks. */
import type { Mirror } from '@kvstore/api';

export type Status = { readonly [Field in keyof Mirror]?: Mirror[Field] | undefined };
