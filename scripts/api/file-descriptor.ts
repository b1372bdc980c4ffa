/**
 * The proto file as a `google.protobuf.FileDescriptorProto`, for gRPC reflection and for those who generate a client. The
 * options of google.api are left out: a client needs none of them, and some compilers refuse them without their files.
 *
 * Field numbers are those of google/protobuf/descriptor.proto.
 */
import protobuf from 'protobufjs';
import { ProtoWriter } from '../../libs/gateway/api/src/protobuf/proto-writer.ts';

const TYPES: Readonly<Record<string, number>> = {
  double: 1,
  int32: 5,
  int64: 3,
  uint64: 4,
  bool: 8,
  string: 9,
  bytes: 12,
  uint32: 13,
};
const [MESSAGE, ENUM] = [11, 14];
const [OPTIONAL, REPEATED] = [1, 3];

export interface FileDescriptor {
  readonly name: string;
  readonly dependencies: readonly string[];
  /** Full names of everything that the file declares, services first. */
  readonly symbols: readonly string[];
  readonly bytes: Buffer;
}

export function fileDescriptor(
  name: string,
  scope: protobuf.Namespace,
  dependencies: readonly string[],
): FileDescriptor {
  const packageName = scope.fullName.slice(1);
  const writer = new ProtoWriter().text(1, name).text(2, packageName);
  for (const dependency of dependencies) writer.text(3, dependency);
  const { nestedArray: all } = scope;
  for (const each of all) {
    if (each instanceof protobuf.Type) writer.message(4, () => messageInto(writer, each));
    if (each instanceof protobuf.Enum) writer.message(5, () => enumInto(writer, each));
    if (each instanceof protobuf.Service) writer.message(6, () => serviceInto(writer, each));
  }
  return { name, dependencies, symbols: symbolsOf(all), bytes: writer.text(12, 'proto3').finish() };
}

function symbolsOf(all: readonly protobuf.ReflectionObject[]): readonly string[] {
  const inner = (each: protobuf.ReflectionObject): readonly protobuf.ReflectionObject[] => {
    if (each instanceof protobuf.Type) return [...each.fieldsArray, ...enumsOf(each)];
    return each instanceof protobuf.Service ? each.methodsArray : [];
  };
  const services = all.filter((each) => each instanceof protobuf.Service);
  const others = all.filter((each) => !(each instanceof protobuf.Service));
  const named = [...services, ...others].flatMap((each) => [each, ...inner(each)]);
  return named.map((each) => each.fullName.slice(1));
}

const enumsOf = ({ nestedArray }: protobuf.Type): readonly protobuf.Enum[] =>
  nestedArray.filter((each) => each instanceof protobuf.Enum);

function messageInto(writer: ProtoWriter, message: protobuf.Type): void {
  const optional = message.fieldsArray.filter((field) => field.partOf);
  writer.text(1, message.name);
  for (const field of message.fieldsArray) {
    writer.message(2, () => fieldInto(writer, field, optional.indexOf(field)));
  }
  for (const field of message.fieldsArray) {
    if (field instanceof protobuf.MapField) writer.message(3, () => mapEntryInto(writer, field));
  }
  for (const each of enumsOf(message)) writer.message(4, () => enumInto(writer, each));
  for (const { name } of optional) writer.message(8, () => writer.text(1, `_${name}`));
}

/** `oneof` is the index of the synthetic oneof that tracks the field's presence, or -1. */
function fieldInto(writer: ProtoWriter, field: protobuf.Field, oneof: number): void {
  const isMap = field instanceof protobuf.MapField;
  const label = isMap || field.repeated ? REPEATED : OPTIONAL;
  writer.text(1, field.name).uint(3, field.id).uint(4, label);
  if (isMap) writer.uint(5, MESSAGE).text(6, `${field.parent?.fullName}.${entryName(field)}`);
  else typeInto(writer, field);
  if (oneof >= 0) writer.entryInt(9, oneof);
  writer.text(
    10,
    field.name.replaceAll(/_(\w)/g, (_all, letter: string) => letter.toUpperCase()),
  );
  writer.bool(17, oneof >= 0);
}

function typeInto(writer: ProtoWriter, field: protobuf.FieldBase): void {
  const scalar = TYPES[field.type];
  if (scalar !== undefined) {
    writer.uint(5, scalar);
    return;
  }
  const type = field.parent?.get(field.type) ?? field.parent?.parent?.get(field.type);
  writer.uint(5, type instanceof protobuf.Enum ? ENUM : MESSAGE);
  // A type of another file is written with its full name.
  writer.text(6, type?.fullName ?? `.${field.type}`);
}

function entryName({ name }: protobuf.ReflectionObject): string {
  return `${name.replaceAll(/(?:^|_)(\w)/g, (_all, letter: string) => letter.toUpperCase())}Entry`;
}

function mapEntryInto(writer: ProtoWriter, field: protobuf.MapField): void {
  writer.text(1, entryName(field));
  for (const [i, name] of ['key', 'value'].entries()) {
    writer.message(2, () => {
      writer
        .text(1, name)
        .uint(3, i + 1)
        .uint(4, OPTIONAL);
      if (name === 'key') writer.uint(5, TYPES[field.keyType] ?? 0);
      else typeInto(writer, field);
      writer.text(10, name);
    });
  }
  writer.message(7, () => writer.bool(7, true));
}

function enumInto(writer: ProtoWriter, { name, values }: protobuf.Enum): void {
  writer.text(1, name);
  for (const [value, number] of Object.entries(values)) {
    writer.message(2, () => writer.text(1, value).entryInt(2, number));
  }
}

function serviceInto(writer: ProtoWriter, service: protobuf.Service): void {
  writer.text(1, service.name);
  for (const method of service.methodsArray) {
    const { name, requestType, responseType, responseStream = false } = method;
    const scope = service.parent?.fullName;
    writer.message(2, () =>
      writer
        .text(1, name)
        .text(2, `${scope}.${requestType}`)
        .text(3, `${scope}.${responseType}`)
        .bool(6, responseStream),
    );
  }
}
