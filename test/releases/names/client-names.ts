/** The public names of the three clients, read from their sources. Neither Python nor Go has to be installed. */
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import ts from 'typescript';
import { root } from '../../support/member.ts';

export function clientNames(): readonly string[] {
  return [
    ...typescriptNames().map((name) => `typescript ${name}`),
    ...pythonNames().map((name) => `python ${name}`),
    ...goNames().map((name) => `go ${name}`),
  ];
}

const filesOf = (pattern: string): string[] => globSync(join(root, 'clients', pattern)).toSorted();
const read = (file: string): string => readFileSync(file, 'utf8');
const captures = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), ([, name = '']) => name);

/** The exports of each entry point, and the members of its classes and interfaces. */
function typescriptNames(): readonly string[] {
  const options = { noLib: true, noResolve: true, types: [], module: ts.ModuleKind.Preserve };
  const program = ts.createProgram(filesOf('typescript/{src,testing}/**/*.ts'), options);
  const checker = program.getTypeChecker();
  return filesOf('typescript/{src/index,src/adapters/*,testing/start-store}.ts').flatMap((file) => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(file)!)!;
    return checker.getExportsOfModule(module).flatMap((exported) => {
      const symbol =
        exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      const members = [checker.getDeclaredTypeOfSymbol(symbol), checker.getTypeOfSymbol(symbol)]
        .flatMap((type) => type.getProperties())
        .filter(({ name }) => !/^(#|__|prototype$)/.test(name));
      const name = `${basename(file, '.ts')} ${exported.name}`;
      return [name, ...members.map((member) => `${name}.${member.name}`)];
    });
  });
}

/** The classes of `__all__`, and their methods. */
function pythonNames(): readonly string[] {
  const source = filesOf('python/kvstore/**/*.py').map(read).join('\n');
  const exported = captures(captures(source, /^__all__ = \[([^\]]*)/gm).join(), /'(\w+)'/g);
  const blocks = source.split(/^(?=class |def )/m);
  return exported.flatMap((name) => {
    const block = blocks.find((each) => /^class (\w+)/.exec(each)?.[1] === name) ?? '';
    return [name, ...captures(block, /^ {4}def ([a-z]\w*)/gm).map((method) => `${name}.${method}`)];
  });
}

/** Exported types, functions and methods. */
function goNames(): readonly string[] {
  const source = filesOf('go/kvstore/*.go')
    .filter((file) => !file.endsWith('_test.go'))
    .map(read)
    .join('\n');
  const declared = source.matchAll(/^(?:type|func) (?:\(\w+ \*?([A-Z]\w*)\) )?([A-Z]\w*)/gm);
  return Array.from(declared, ([, receiver, name = '']) =>
    receiver ? `${receiver}.${name}` : name,
  );
}
