/**
 * Refuses `void` before a promise without a rejection handler, as in `() => void work()`. The linter's rule
 * `no-floating-promises` sees only whole statements. Checks the files that are named, or else all sources and tests.
 */
import ts from 'typescript';

const FOLDERS = ['apps', 'bench', 'clients', 'examples', 'libs', 'scripts', 'test'];
const OPTIONS: ts.CompilerOptions = {
  strict: true,
  target: ts.ScriptTarget.ESNext,
  module: ts.ModuleKind.Preserve,
  jsx: ts.JsxEmit.Preserve,
  customConditions: ['kvstore-source'],
  types: ['node'],
};

const named = process.argv.slice(2);
const paths = (
  named.length > 0 ? named : ts.sys.readDirectory('.', ['.ts', '.tsx'], ['**/dist'], FOLDERS)
).filter((path) => /\bvoid [\w(]/.test(ts.sys.readFile(path) ?? ''));
const program = ts.createProgram(paths, OPTIONS);
const checker = program.getTypeChecker();
for (const path of paths) program.getSourceFile(path)?.forEachChild(check);

function check(node: ts.Node): void {
  if (ts.isVoidExpression(node) && isPromise(node.expression) && !isHandled(node.expression)) {
    const file = node.getSourceFile();
    const line = file.getLineAndCharacterOfPosition(node.getStart()).line + 1;
    console.error(
      `${file.fileName}:${line}: this promise has no handler. Await it, or add .catch().`,
    );
    process.exitCode = 1;
  }
  node.forEachChild(check);
}

function isPromise(expression: ts.Expression): boolean {
  const type = checker.getTypeAtLocation(expression);
  return (type.isUnion() ? type.types : [type]).some(
    (each) => each.getProperty('catch') !== undefined,
  );
}

function isHandled(call: ts.Expression): boolean {
  if (!ts.isCallExpression(call) || !ts.isPropertyAccessExpression(call.expression)) return false;
  const method = call.expression.name.text;
  return method === 'catch' || (method === 'then' && call.arguments.length === 2);
}
