/** Values as JSON: merge patches, and the field `json` of every type that has `text`. */
export const JSON_VALUES = `
scalar JSON

extend type Mutation {
  "Changes members of a JSON value atomically. KEY_NOT_FOUND when there is no such key, CONDITION_FAILED when its value is not JSON."
  patch(
    "The key and its changes."
    input: PatchInput!
  ): PutPayload
}

"Changes to a JSON value of up to 320 KiB. The key keeps its content type and tags."
input PatchInput {
  "The key itself."
  key: String!
  "\\"default\\" when it is left out."
  namespace: String
  "A merge patch (RFC 7396): objects are merged, null removes a member, and any other value replaces the stored one. Pass an object, not the result of JSON.stringify."
  patch: JSON!
  "A new time to live; 0: the key does not expire. When it is left out, the key keeps its time to live or its lease."
  ttlSeconds: BigInt
  "What must hold for the write."
  conditions: ConditionsInput
  "The same patch with the same idempotency key is applied once within 24 hours."
  idempotencyKey: String
}
`;

export const JSON_FIELD = `"The value as JSON, whatever its content type; null where it is not JSON, is compressed, or has nothing at the pointer."
  json(
    "A JSON pointer such as /address/city. Without it: the whole value."
    pointer: String
  ): JSON`;
