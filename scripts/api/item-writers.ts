/**
 * Generates encoders for the per-key messages that occur many times in a reply. They read
 * properties by name and have the numbers of fields as constants, so they take half the time that
 * going through the schema takes.
 */
import type protobuf from 'protobufjs';

/** How a field appears in the table of operations. `kind` is set only for scalars. */
interface FieldForm {
  readonly kind: string | undefined;
  readonly rule: string;
}

const METHODS: Readonly<Record<string, string>> = {
  text: 'entryText',
  bytes: 'entryBytes',
  bool: 'entryBool',
  uint32: 'entryInt',
  uint64: 'entryInt',
  int64: 'entryInt',
  double: 'entryDouble',
  time: 'entryTime',
};

/** In `messages`, each message must come after those that it contains. */
export function itemWritersFile(
  header: string,
  messages: readonly protobuf.Type[],
  replies: readonly protobuf.Type[],
  formOf: (field: protobuf.Field) => FieldForm,
): string {
  const listed = new Set(
    replies.flatMap(({ fieldsArray }) => fieldsArray.filter((each) => each.repeated)).map(typeOf),
  );
  const items = new Map<string, string>();
  for (const { name, fields, fieldsArray } of messages) {
    if (!listed.has(name) || !('key' in fields)) continue;
    const lines = fieldsArray.map((field) => statementOf(field, formOf(field), items));
    // An unsupported message is not an error, because the codec falls back to the schema.
    if (!lines.includes(undefined)) items.set(name, lines.join(''));
  }
  return [
    header,
    `import type { Draft } from '../draft.ts';\n`,
    `import type { ProtoWriter } from '../protobuf/proto-writer.ts';\n`,
    `import type * as messages from './messages.ts';\n\n`,
    `/** By the name of the message. */\nexport const itemWriters = {\n`,
    ...[...items].map(
      ([name, lines]) =>
        `  ${name}(to: ProtoWriter, from: Draft<messages.${name}>): void {\n${lines}  },\n`,
    ),
    `};\n`,
  ].join('');
}

function typeOf({ type }: protobuf.Field): string {
  return type;
}

/** Returns undefined for a field that the generated functions do not support. */
function statementOf(
  field: protobuf.Field,
  { kind, rule }: FieldForm,
  items: ReadonlyMap<string, string>,
): string | undefined {
  const { id, name, type } = field;
  const value = `from.${name}`;
  if (rule === 'list') return undefined;
  if (rule === 'map') return `    if (${value}) to.entryTexts(${id}, ${value});\n`;
  if (kind === undefined) {
    if (!items.has(type)) return undefined;
    return `    if (${value}) to.entryMessage(${id}, itemWriters.${type}, ${value});\n`;
  }
  const isWritten =
    rule === 'optional' ? `${value} != null` : kind === 'bytes' ? `${value}?.length` : value;
  return `    if (${isWritten}) to.${METHODS[kind]}(${id}, ${value});\n`;
}
