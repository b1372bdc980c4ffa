/**
 * Generates the TypeScript client's check of marked fields. The client imports nothing of the store,
 * so it gets the gateway's source of that check, followed by the marks of each operation.
 */
import protobuf from 'protobufjs';
import type { Mark, Marks } from '../../libs/gateway/api/src/marks.ts';

export function markOf(field: protobuf.Field): Mark | undefined {
  return field.options?.['(mark)'] as Mark | undefined;
}

export function clientMarksFile(
  header: string,
  source: string,
  methods: readonly protobuf.Method[],
): string {
  const rows = methods.flatMap(({ name, requestType, parent }) => {
    const marks = marksOf(parent?.parent?.get(requestType));
    return marks === undefined ? [] : `  ${name}: ${JSON.stringify(marks)},\n`;
  });
  const type = 'Readonly<Record<string, Marks>>';
  return `${header}${source}\nexport const OPERATION_MARKS: ${type} = {\n${rows.join('')}};\n`;
}

function marksOf(message: protobuf.ReflectionObject | null | undefined): Marks | undefined {
  if (!(message instanceof protobuf.Type)) return undefined;
  const marks = message.fieldsArray
    .map((field) => [field.name, markOf(field), marksOf(message.parent?.get(field.type))] as const)
    .filter(([, mark, members]) => mark ?? members)
    .map(([name, mark, members]) => ({ name, mark, members }));
  return marks.length > 0 ? marks : undefined;
}
