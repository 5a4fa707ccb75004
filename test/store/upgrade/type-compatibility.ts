// Compares the type declarations of two builds by what users can import and call. File names,
// comments, parameter names and the names of types that are not exported make no difference.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

const ts = createRequire(import.meta.url)('typescript');

/** A `code`, and a report's rules and phases, may gain values, so only members are compared. */
const mayWiden = new Set(['StoreError', 'tryInstall', 'tryRepository', 'validateManifests']);

/** The standard library and the current declarations are parsed once for all releases. */
const parsedFiles = new Map();

function declarationFiles(root) {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  return ['.', './store', './testing'].map((entry) => join(root, exports[entry].import.types));
}

/**
 * Returns one line for each way in which the new package breaks a user of the old one.
 *
 * @param runtimeExports The names that the old package exported as values.
 */
export function findTypeBreaks(oldRoot, newRoot, runtimeExports) {
  const [oldFiles, newFiles] = [oldRoot, newRoot].map(declarationFiles);
  const options = {
    strict: true,
    module: ts.ModuleKind.NodeNext,
    lib: ['lib.es2023.d.ts', 'lib.dom.d.ts'],
    types: [],
  };
  const host = ts.createCompilerHost(options);
  // Each copy of the package has a unique symbol of its own, but a program only ever sees one copy.
  host.readFile = (path) => ts.sys.readFile(path)?.replace('[objectType]?', 'objectType?');
  const { getSourceFile } = host;
  host.getSourceFile = (path, ...rest) => {
    if (path.startsWith(oldRoot)) return getSourceFile(path, ...rest);
    if (!parsedFiles.has(path)) parsedFiles.set(path, getSourceFile(path, ...rest));
    return parsedFiles.get(path);
  };
  const program = ts.createProgram([...oldFiles, ...newFiles], options, host);
  const checker = program.getTypeChecker();
  const exportsOf = (file) =>
    new Map(
      checker
        .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)))
        .map((symbol) => [
          symbol.name,
          symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol,
        ]),
    );

  return oldFiles.flatMap((oldFile, index) => {
    const newExports = exportsOf(newFiles[index]);
    return [...exportsOf(oldFile)].flatMap(([name, before]) => {
      const isValue = runtimeExports.includes(name);
      // `export type *` also lists internal functions and constants, which users cannot use.
      if (!isValue && !(before.flags & ts.SymbolFlags.Type)) return [];
      const after = newExports.get(name);
      if (after === undefined) return [`${name} is not exported`];
      // Assignability alone would miss a removed optional property or a dropped parameter.
      const members = membersOf(program, name, after);
      const breaks = [...membersOf(program, name, before)]
        // The value of this symbol was never exported, so no program could use the property.
        .filter((member) => !member.includes('.__@doneFor'))
        .filter((member) => !members.has(member) && !members.has(member.replace(/".*"$/, 'string')))
        .map((member) => `${member} is missing`);
      const [oldType, newType] = [before, after].map((symbol) => checker.getTypeOfSymbol(symbol));
      const mustBeAssignable = isValue && !mayWiden.has(name);
      if (mustBeAssignable && !checker.isTypeAssignableTo(newType, oldType))
        breaks.push(`${name} is not assignable to its old type`);
      return breaks;
    });
  });
}

/** Flattens an export into paths such as `startStore(0).dataDir: string`. */
function membersOf(program, name, symbol) {
  const checker = program.getTypeChecker();
  const members = new Set();
  const isBuiltIn = ({ declarations = [] }) =>
    declarations.some((node) => program.isSourceFileDefaultLibrary(node.getSourceFile()));

  function walk(type, path, ancestors) {
    if (ancestors.includes(type)) return;
    const visit = (child, suffix = '') => {
      walk(child, path + suffix, [...ancestors, type]);
    };
    if (type.isUnionOrIntersection()) {
      for (const part of type.types) visit(part);
    } else if (type.isTypeParameter()) {
      members.add(`${path}: type parameter`);
    } else if (!(type.flags & ts.TypeFlags.Object)) {
      members.add(`${path}: ${checker.typeToString(type)}`);
    } else if (type.symbol?.flags & ts.SymbolFlags.Interface && isBuiltIn(type.symbol)) {
      members.add(`${path}: ${type.symbol.name.replace('Readonly', '')}`);
      for (const argument of checker.getTypeArguments(type).slice(0, 1)) visit(argument, '<>');
    } else {
      for (const property of type.getProperties())
        visit(checker.getTypeOfSymbol(property), `.${property.name.replace(/@\d+$/, '')}`);
      for (const index of checker.getIndexInfosOfType(type)) visit(index.type, '[]');
      for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
        for (const [position, parameter] of signature.parameters.entries())
          visit(checker.getTypeOfSymbol(parameter), `(${position})`);
        visit(signature.getReturnType(), '()');
      }
    }
  }

  if (symbol.flags & ts.SymbolFlags.Value) walk(checker.getTypeOfSymbol(symbol), name, []);
  if (symbol.flags & ts.SymbolFlags.Type) walk(checker.getDeclaredTypeOfSymbol(symbol), name, []);
  return members;
}
