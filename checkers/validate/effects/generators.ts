// Warns of two mistakes with `configMapGenerator` and `secretGenerator`. Both build without an
// error and give valid objects, so no schema finds them.
//
// - `checkEnvFile`: an env file has `PASSWORD="secret"`. A shell would remove the quotes, but
//   kustomize makes them a part of the password.
// - `findStaleReferences`: kustomize names a generated ConfigMap `settings-5g7h9k2m4c`, but a Pod
//   still refers to `settings`, which does not exist.
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import {
  findPaths,
  memberAt,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.ts';
import { quote } from '../../../client/diagnostics/wording.ts';
import { writtenNameOf } from '../../repository/kustomize/origins.ts';
import { readText } from '../../repository/files/source-files.ts';
import type { BuiltObject } from '../kustomize/built-object.ts';

/** Matches what a shell removes from the values `"a"` and `a # note`, but kustomize keeps. */
const keptParts = [
  { pattern: /^(?:"[^"]*"|'[^']*')(?:\s+#.*)?\s*$/, name: 'the quotes', hint: 'remove them' },
  { pattern: /\s#\s/, name: 'the comment', hint: 'move it to a line of its own' },
];

/**
 * Reports each value of an env file that is in quotes or has a comment after it. The diagnostics
 * have no excerpt of the line, because the file may hold credentials.
 * @param name The file, as the report names it.
 */
export const checkEnvFile = (file: string, name: string): Diagnostic[] =>
  readText(file)
    .split(/\r?\n/)
    .flatMap((text, index): Diagnostic[] => {
      // `A=b` gives `A=`, `A` and `b`.
      const [, beforeValue = '', key = '', value = ''] = /^(\s*([\w.-]+)=)(.*)/.exec(text) ?? [];
      const part = keptParts.find(({ pattern }) => pattern.test(value));
      if (part === undefined) return [];
      return [
        {
          file: name,
          range: { line: index + 1, column: beforeValue.length + 1, endColumn: text.length + 1 },
          severity: 'warning',
          code: 'literal-env-value',
          message: `kustomize keeps ${part.name} in the value of ${quote(key)}`,
          hint: part.hint,
        },
      ];
    });

/** A problem, with the built object that has it. */
interface StaleReference {
  readonly referrer: BuiltObject;
  readonly problem: Problem;
}

/**
 * Finds the references to a generated object that lack the hash of its name. Kustomize adds the
 * hash only in fields that it knows, and only in objects with the same namespace as the generated
 * one.
 * @param objects All objects of one build.
 */
export const findStaleReferences = (objects: readonly BuiltObject[]): StaleReference[] =>
  objects
    .filter(isGeneratedWithHash)
    .flatMap((generated) => findStaleReferencesTo(generated, objects));

function findStaleReferencesTo(
  generated: BuiltObject,
  objects: readonly BuiltObject[],
): StaleReference[] {
  const kind = kindOf(generated);
  // This is the name in the generator's entry, such as `settings`, which has no hash.
  const plainName = writtenNameOf(generated.origin);
  const withPlainName = objects.filter((it) => kindOf(it) === kind && nameOf(it) === plainName);
  const message = `the generated ${kind} has a hash in its name, but this reference to ${quote(plainName)} gets none`;
  return objects.flatMap((referrer) => {
    // A referrer in another namespace may mean an object that is created outside this build.
    if (!mayShareNamespace(referrer, generated)) return [];
    // A reference is correct if the build also has an object with the plain name.
    if (withPlainName.some((it) => mayShareNamespace(referrer, it))) return [];
    // With equal namespaces, the cause is a field that kustomize does not know. Otherwise, the
    // cause is that only one of the two objects has a namespace.
    const hint =
      namespaceOf(referrer) === namespaceOf(generated)
        ? 'add this field to a nameReference under "configurations", or set disableNameSuffixHash'
        : 'give the generator and this object the same namespace';
    return findReferences(referrer, kind, plainName).map((path): StaleReference => ({
      referrer,
      problem: { severity: 'warning', code: 'generated-name-not-used', path, message, hint },
    }));
  });
}

/** Matches the path of a reference, such as `spec.volumes.0.configMap.name`. */
const referencePaths: Readonly<Record<string, RegExp>> = {
  ConfigMap: /\.configMap(?:Ref|KeyRef)?\.name$/,
  Secret: /\.(?:secret(?:Ref|KeyRef)?\.name|imagePullSecrets\.\d+\.name|secretName)$/,
};

/** Returns the paths of an object's fields that refer to the ConfigMap or Secret with this name. */
function findReferences({ object }: BuiltObject, kind: string, name: string): FieldPath[] {
  const isKnownField = (path: FieldPath): boolean =>
    referencePaths[kind]?.test(path.join('.')) === true;
  // A reference may also have the form `{kind, name}`, as in a HelmRelease's `valuesFrom`.
  const isNameBesideKind = (path: FieldPath): boolean =>
    path.at(-1) === 'name' && getString(memberAt(object, path.slice(0, -1)), 'kind') === kind;
  return findPaths(
    object,
    [],
    (value, path) => value === name && (isKnownField(path) || isNameBesideKind(path)),
  );
}

/** Matches the end of `settings-5g7h9k2m4c`. */
const hashSuffix = /-[a-z\d]{10}$/;

/**
 * Whether a generator has made the object and added a hash to its name. The `origin` of such an
 * object is an entry like `configMapGenerator[0]`. A name that still ends with the entry's name
 * only looks hashed, such as `app-production` with `disableNameSuffixHash`.
 */
const isGeneratedWithHash = (built: BuiltObject): boolean =>
  String(built.origin.path[0]).endsWith('Generator') &&
  hashSuffix.test(nameOf(built)) &&
  !nameOf(built).endsWith(writtenNameOf(built.origin));

/** An object without a namespace gets one when it is applied, and that may be any namespace. */
const mayShareNamespace = (a: BuiltObject, b: BuiltObject): boolean =>
  namespaceOf(a) === '' || namespaceOf(b) === '' || namespaceOf(a) === namespaceOf(b);

const nameOf = ({ object }: BuiltObject): string => getString(object, 'metadata', 'name');
const kindOf = ({ object }: BuiltObject): string => getString(object, 'kind');
const namespaceOf = ({ object }: BuiltObject): string => getString(object, 'metadata', 'namespace');
