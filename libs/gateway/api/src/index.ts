/**
 * api: the public API as `proto/kvstore/v1/kvstore.proto` declares it. Message types and the table of operations
 * are generated from it (`npm run generate`); the codecs for protobuf and JSON read that table.
 */
export { hasNames } from './defaults.ts';
export type { Draft } from './draft.ts';
export { writeEntryFields, writeEntryJson, writeKeyFields, writeKeyJson } from './entry-writers.ts';
export { BodyError, FieldError } from './field-error.ts';
export { declarationTexts } from './gen/comments.ts';
export { fileDescriptors, standardDescriptors } from './gen/descriptors.ts';
export type * from './gen/messages.ts';
export { decodeJson } from './json/decode-json.ts';
export { encodeJson, jsonParts } from './json/encode-json.ts';
export type { Encoding } from './json/encoding.ts';
export {
  PIECE_BYTES_MAX,
  PIECE_BYTES_MIN,
  piecesOf,
  SLICE_BYTES,
  stringParts,
} from './json/json-pieces.ts';
export { isoTime } from './json/iso-time.ts';
export { type Literal, literal } from './literal.ts';
export { clearableFields } from './marked-fields.ts';
export { blankOf, type Mark, requestFault, valueFault } from './marks.ts';
export { JSON_CONTENT_TYPE, storedJson, takesJsonValue } from './json/json-value.ts';
export { JsonSource } from './json/json-source.ts';
export {
  checkFirstJsonValue,
  checkJsonSyntax,
  itemCountUpperBound,
  JsonSyntaxError,
} from './json/json-syntax.ts';
export { JsonWriter } from './json/json-writer.ts';
export {
  nestingDepthOf,
  NESTING_MAX,
  parseJson,
  findDuplicateMemberName,
} from './json/parse-json.ts';
export type { ValueForm } from './json/value-form.ts';
export { enumChoices, enumValue, numberRange } from './json/values.ts';
export { decodeMessage, decodeRequest, newMessage } from './protobuf/decode-message.ts';
export { encodeMessage } from './protobuf/encode-message.ts';
export { ProtoReader, WireType } from './protobuf/proto-reader.ts';
export { ProtoWriter } from './protobuf/proto-writer.ts';
export type {
  DeclarationTexts,
  EnumSchema,
  FieldSchema,
  FileDescriptor,
  MessageSchema,
  Operation,
  Route,
} from './schema.ts';
export { operationNames, operationOf, streamOf } from './table.ts';
export type { OperationName, ReplyOf, RequestOf, StreamRequestOf } from './table.ts';
