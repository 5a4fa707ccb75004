// Finds output of kustomize's generators that is valid, but probably unintended.
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import type { Json } from '../../../apiserver/apimachinery/kube-object.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import {
  findPaths,
  memberAt,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.js';
import { quote } from '../../../client/diagnostics/wording.js';
import { writtenNameOf } from '../../repository/kustomize/origins.js';
import { readText } from '../../repository/files/source-files.js';
import type { BuiltObject } from '../kustomize/built-object.js';

/**
 * The parts of a line in an env file that a shell removes, but that kustomize keeps in the value.
 */
const keptParts = [
  { pattern: /^(?:"[^"]*"|'[^']*')(?:\s+#.*)?\s*$/, name: 'the quotes', hint: 'remove them' },
  { pattern: /\s#\s/, name: 'the comment', hint: 'move it to a line of its own' },
];

/**
 * Reports the quotes and comments in an env file, without excerpts, because it may hold
 * credentials.
 */
export const checkEnvFile = (file: string, name: string): Diagnostic[] =>
  readText(file)
    .split(/\r?\n/)
    .flatMap((text, index): Diagnostic[] => {
      const [, start = '', key = '', value = ''] = /^(\s*([\w.-]+)=)(.*)/.exec(text) ?? [];
      const part = keptParts.find(({ pattern }) => pattern.test(value));
      if (part === undefined) return [];
      return [
        {
          file: name,
          range: { line: index + 1, column: start.length + 1, endColumn: text.length + 1 },
          severity: 'warning',
          code: 'literal-env-value',
          message: `kustomize keeps ${part.name} in the value of ${quote(key)}`,
          hint: part.hint,
        },
      ];
    });

/** The end of the path of a field that names a ConfigMap or a Secret. */
const referencePaths: Readonly<Record<string, RegExp>> = {
  ConfigMap: /\.configMap(?:Ref|KeyRef)?\.name$/,
  Secret: /\.(?:secret(?:Ref|KeyRef)?\.name|imagePullSecrets\.\d+\.name|secretName)$/,
};

const hashSuffix = /-[a-z\d]{10}$/;
const nameOf = ({ object }: BuiltObject): string => getString(object, 'metadata', 'name');
const kindOf = ({ object }: BuiltObject): string => getString(object, 'kind');
const namespaceOf = ({ object }: BuiltObject): string => getString(object, 'metadata', 'namespace');

const isGenerated = (built: BuiltObject): boolean =>
  String(built.origin.path[0]).endsWith('Generator') &&
  hashSuffix.test(nameOf(built)) &&
  !nameOf(built).endsWith(writtenNameOf(built.origin));

/**
 * Finds the references that kustomize has not updated, such as one to `settings` when the generated
 * ConfigMap is named `settings-5g7h9k2m4c`.
 */
export function findStaleReferences(objects: readonly BuiltObject[]): [BuiltObject, Problem][] {
  return objects.filter(isGenerated).flatMap((generated) => {
    const [kind, name] = [kindOf(generated), writtenNameOf(generated.origin)];
    // A reference is correct if the build also has an object with the plain name.
    const plain = objects.filter((it) => kindOf(it) === kind && nameOf(it) === name);
    const findsPlain = (user: BuiltObject): boolean =>
      plain.some(
        (it) => namespaceOf(it) === '' || [namespaceOf(it), ''].includes(namespaceOf(user)),
      );
    // In another namespace, the name may be that of an object which something else creates.
    const mayShareNamespace = (user: BuiltObject): boolean =>
      namespaceOf(generated) === '' || [namespaceOf(generated), ''].includes(namespaceOf(user));
    return objects
      .filter((it) => mayShareNamespace(it) && !findsPlain(it))
      .flatMap((user) => {
        const isReference = (value: Json | undefined, path: FieldPath): boolean =>
          value === name &&
          (referencePaths[kind]?.test(path.join('.')) === true ||
            // A reference may also have the form `{kind, name}`, as in a HelmRelease's
            // `valuesFrom`.
            (path.at(-1) === 'name' &&
              getString(memberAt(user.object, path.slice(0, -1)), 'kind') === kind));
        const hint =
          namespaceOf(user) === namespaceOf(generated)
            ? 'add this field to a nameReference under "configurations", or set disableNameSuffixHash'
            : 'give the generator and this object the same namespace';
        const message = `the generated ${kind} has a hash in its name, but this reference to ${quote(name)} gets none`;
        return findPaths(user.object, [], isReference).map((path): [BuiltObject, Problem] => [
          user,
          { severity: 'warning', code: 'generated-name-not-used', path, message, hint },
        ]);
      });
  });
}
