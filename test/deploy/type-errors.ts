/** Checks documents against their published TypeScript types. Unknown fields are errors, too. */
import { join } from 'node:path';
import ts from 'typescript';

export interface TypedDocument {
  /** For example `import('kubernetes-types/apps/v1').StatefulSet`. */
  readonly type: string;
  readonly value: unknown;
}

/** A virtual file that is never written. Packages are resolved relative to it. */
const FILE = join(import.meta.dirname, 'documents.ts');
const OPTIONS: ts.CompilerOptions = {
  noEmit: true,
  strict: true,
  skipLibCheck: true,
  types: [],
  module: ts.ModuleKind.ESNext,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
};

/** Each error starts with the index of its document in the list. */
export function typeErrors(documents: readonly TypedDocument[]): readonly string[] {
  const lines = documents.map(
    ({ type, value }, i) => `export const d${i}: ${type} = ${JSON.stringify(value)};`,
  );
  const source = ts.createSourceFile(FILE, lines.join('\n'), ts.ScriptTarget.Latest);
  const files = ts.createCompilerHost(OPTIONS);
  const program = ts.createProgram([FILE], OPTIONS, {
    ...files,
    getSourceFile: (name, ...rest) => (name === FILE ? source : files.getSourceFile(name, ...rest)),
  });
  return ts.getPreEmitDiagnostics(program, source).map(({ start = 0, messageText }) => {
    const { line } = source.getLineAndCharacterOfPosition(start);
    return `${line}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`;
  });
}
