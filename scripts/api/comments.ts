/**
 * Extracts the comments of the API declaration for the documentation that a gateway serves. In the
 * comment of an rpc, each `Example:` is followed by a request as JSON.
 */
import protobuf from 'protobufjs';

const EXAMPLE = /^Example: */m;

/** The comment without its examples, as it is written. */
export function commentOf({ comment }: protobuf.ReflectionObject): string {
  return (comment ?? '').split(EXAMPLE)[0]?.trim() ?? '';
}

export function commentsFile(header: string, all: readonly protobuf.ReflectionObject[]): string {
  const comments: Record<string, string> = {};
  const examples: Record<string, unknown> = {};
  const keep = (name: string, text: string | null | undefined): void => {
    if (text) comments[name] = text.replaceAll('\n', ' ');
  };
  for (const each of all) {
    if (each instanceof protobuf.Service) {
      for (const method of each.methodsArray) {
        keep(method.name, commentOf(method));
        examples[method.name] = examplesOf(method);
      }
      continue;
    }
    keep(each.name, commentOf(each));
    if (each instanceof protobuf.Enum) {
      for (const [value, text] of Object.entries(each.comments))
        keep(`${each.name}.${value}`, text);
    }
    if (each instanceof protobuf.Type) {
      for (const field of each.fieldsArray) keep(`${each.name}.${field.name}`, commentOf(field));
    }
  }
  return (
    `${header}import type { DeclarationTexts } from '../schema.ts';\n\n` +
    `export const declarationTexts = (): DeclarationTexts => (${JSON.stringify({ comments, examples }, null, 2)});\n`
  );
}

function examplesOf(method: protobuf.Method): readonly unknown[] {
  const [, ...texts] = (method.comment ?? '').split(EXAMPLE);
  return texts.map((text) => {
    try {
      return JSON.parse(text) as unknown;
    } catch (error) {
      throw new Error(`${method.fullName} has an example that is not JSON`, { cause: error });
    }
  });
}
