// The types that a MutatingAdmissionPolicy constructs: `Object{spec: Object.spec{replicas: 3}}`,
// which accepts any field, and `JSONPatch{op: "add", …}`.
import { types, type Type } from './checker/types.ts';
import { overload, type Library } from './checker/declarations.ts';

const openObject = (name: string): Type => ({ kind: 'object', name, fieldType: () => types.dyn });

const patchFields: Readonly<Record<string, Type>> = {
  op: types.string,
  path: types.string,
  from: types.string,
  value: types.dyn,
};

const patchOperation: Type = {
  kind: 'object',
  name: 'JSONPatch',
  fieldType: (name) => (Object.hasOwn(patchFields, name) ? patchFields[name] : undefined),
};

export const resolveMutationType = (name: string): Type | undefined => {
  if (name === 'JSONPatch') return patchOperation;
  return /^Object(?:\.[\w]+)*$/.test(name) ? openObject(name) : undefined;
};

/**
 * Escapes a key for use in a JSON Pointer. Uses split and join, because replaceAll() is seven times
 * slower when there are many matches.
 */
export const jsonPatchLibrary: Library = {
  'jsonpatch.escapeKey': [
    overload('jsonpatch_escapeKey_string', '(string) -> string', (key: string) =>
      key.split('~').join('~0').split('/').join('~1'),
    ),
  ],
};
