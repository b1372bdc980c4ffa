/** Values as JSON: merge patches, and the field `json` of every type that has `text`. */
import {
  CONDITIONS,
  IDEMPOTENCY_KEY,
  MESSAGE,
  namespaceOf,
  REMOVE_TTL,
} from './shared-arguments.ts';

export const JSON_VALUES = `
scalar JSON

extend type Mutation {
  """
  Applies a merge patch to a JSON value atomically. Fails with KEY_NOT_FOUND if the key does not
  exist, and with CONDITION_FAILED if its value is not JSON.
  """
  patch(
    "The key and the merge patch to apply."
    input: PatchInput!
  ): PutPayload
}

"Changes to a JSON value of up to 320 KiB. The key keeps its content type and tags."
input PatchInput {
  "The key whose value is patched."
  key: String!
  ${namespaceOf('key')}
  "A merge patch (RFC 7396): objects are merged, null removes a member, and any other value replaces the stored one. Pass an object, not the result of JSON.stringify."
  patch: JSON!
  """
  The new time to live in seconds. Setting this field detaches the key from its lease.
  Default: the key keeps its time to live or lease.
  """
  ttlSeconds: BigInt
  ${REMOVE_TTL}
  ${CONDITIONS}
  ${IDEMPOTENCY_KEY}
  ${MESSAGE}
}
`;

export const JSON_FIELD = `"The stored value, parsed as JSON. No JSON content type is required. Null if the value is not valid JSON, if it is compressed, or if the \`pointer\` argument matches nothing."
  json(
    """
    A JSON pointer to the part of the key's JSON value to return, such as /address/city. Default:
    the whole value.
    """
    pointer: String
  ): JSON`;
