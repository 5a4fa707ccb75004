// Checks one object of a known kind with the API server's rules.
import { getObjects, getOrCreateObject } from '../../apiserver/apimachinery/field-accessors.ts';
import { cloneJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  stringOrEmpty,
  type Json,
  apiVersionOf,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { OfflineValidator, OfflineVerdict } from '../../apiserver/rest/offline-validator.ts';
import { findNewUses, remedy } from '../../apiserver/rest/release-rules.ts';
import { typeOf } from '../../apiserver/schema/compile-type.ts';
import { prune } from '../../apiserver/schema/prune.ts';
import { Decoding } from './decoding.ts';
import { explainViolation } from './explain-violation.ts';
import {
  setTo,
  hasPlaceholder,
  isWithin,
  maxProblems,
  memberAt,
  type FieldPath,
  type Problem,
} from './problem.ts';
import { selectRootCauses, type Completeness } from './root-causes.ts';
import { resolvePath, toViolation } from './violation.ts';
import { abbreviate, type Subject } from './wording.ts';
import type { FieldError } from '../../apiserver/apimachinery/validation/field-error.ts';

export interface ObjectContext {
  readonly catalog: OfflineValidator;
  readonly resource: Resource;
  readonly completeness: Completeness;
  /** The fields whose values are variables or encrypted. */
  readonly placeholders: readonly FieldPath[];
  /** Whether the object is sent as it is, so that `${NAME}` is only text. */
  readonly isLiteral?: boolean;
}

export function checkObject(subject: Subject, context: ObjectContext): Problem[] {
  const { catalog, resource, completeness, placeholders, isLiteral = false } = context;
  const asIs = validateCopy(subject.object, context, 'strict');
  if (asIs?.errors.length === 0)
    return [
      ...findReleaseProblems(subject, context),
      ...explainWarnings(asIs, subject.object, subject),
    ];

  // Only an object with a mistake pays for the explanations.
  const type = typeOf(resource.schema, catalog.types);
  const decoding = new Decoding(subject, type, {
    isPatch: completeness === 'patch',
    isLiteral,
  });
  const { object } = decoding;
  const verdict =
    decoding.problems.length < maxProblems ? validateCopy(object, context, 'lenient') : undefined;
  if (verdict === undefined) return decoding.problems;
  const violations = verdict.errors.map((error) => toViolation(error, object, type));
  const unknownValues = [...decoding.unknownValues, ...placeholders];
  const causes = selectRootCauses(violations, {
    object,
    type,
    unknownValues,
    completeness,
    isLiteral,
  }).slice(0, maxProblems);
  const problems = [
    ...causes.map((cause) => explainViolation(cause, object, subject)),
    ...explainWarnings(verdict, object, subject).filter(
      ({ path }) => !unknownValues.some((unknown) => isWithin(path, unknown)),
    ),
  ];
  const asWritten = ({ path, related, ...problem }: Problem): Problem => ({
    ...problem,
    path: decoding.writtenPath(path),
    related: related && { ...related, path: decoding.writtenPath(related.path) },
  });
  // In a patch, null removes a field, and so never adds an unknown one.
  const isRemoval = ({ code, path }: Problem): boolean =>
    completeness === 'patch' && code === 'unknown-field' && memberAt(subject.object, path) === null;
  return [
    ...decoding.problems.filter((problem) => !isRemoval(problem)),
    ...findReleaseProblems(subject, context),
    ...problems.map(asWritten),
  ];
}

/** Returns the errors of the server's rules, before any is left out or explained. */
export const findFieldErrors = (
  object: JsonObject,
  context: ObjectContext,
): readonly FieldError[] => validateCopy(object, context, 'strict')?.errors ?? [];

/** In strict mode, returns undefined if the object has an unknown field or a wrong type. */
function validateCopy(
  written: JsonObject,
  { catalog, resource }: ObjectContext,
  mode: 'strict' | 'lenient',
): OfflineVerdict | undefined {
  const { schema, group, version, kind, isCustom = false } = resource;
  const object = cloneJson(written);
  object['apiVersion'] = apiVersionOf(group, version);
  object['kind'] = kind;
  const { problems, hasMismatch } = prune(object, typeOf(schema, catalog.types), {
    isBuiltIn: !isCustom,
  });
  if (mode === 'strict' && (hasMismatch || problems.length > 0)) return undefined;
  getOrCreateObject(object, 'metadata');
  // Safe because the three fields were set above, and pruning has checked the metadata.
  return catalog.validateCreate(resource, object as KubeObject);
}

/** A cluster may have another --service-node-port-range, so a port outside the default is no error. */
export const checkNodePorts = (subject: Subject): Problem[] =>
  getObjects(subject.object, 'spec', 'ports').flatMap(({ nodePort }, index): Problem[] => {
    const isValid = typeof nodePort === 'number' && nodePort > 0 && nodePort <= 65535;
    if (!isValid || (nodePort >= 30000 && nodePort <= 32767)) return [];
    const path = ['spec', 'ports', index, 'nodePort'];
    return [
      {
        code: 'cluster-dependent',
        severity: 'warning',
        path,
        message: `${subject.field(path)} is outside the default range of 30000 to 32767`,
        hint: 'most clusters reject it',
      },
    ];
  });

/** Finds the fields that only another release or a feature gate would keep. */
function findReleaseProblems(subject: Subject, { catalog, resource }: ObjectContext): Problem[] {
  const { release } = catalog;
  return findNewUses(catalog, 'drops', resource.schema, [subject.object, undefined]).map(
    ({ feature, path: text }): Problem => {
      const path = resolvePath(text, subject.object);
      const place = { path, isAtKey: true, hint: `it ${remedy(feature, release)}` };
      return release.effectOf(feature) === 'unknown'
        ? {
            ...place,
            code: 'unknown-field',
            message: `${subject.field(path)} is unknown to Kubernetes ${release.name}`,
          }
        : {
            ...place,
            code: 'dropped-field',
            severity: 'warning',
            message: `${subject.field(path)} is dropped by Kubernetes ${release.name}`,
          };
    },
  );
}

/** A warning is only text, in kube-apiserver too. Most start with their field. */
const explainWarnings = (
  { warnings }: OfflineVerdict,
  object: JsonObject,
  subject: Subject,
): Problem[] =>
  warnings.slice(0, maxProblems).flatMap((text): Problem[] => {
    const [, field = '', rest = `: ${text}`] =
      /^((?:spec|metadata|template|data)[.[]\S*?)(:? .*)/s.exec(text) ?? [];
    const path = resolvePath(field, object);
    const value = memberAt(object, path);
    if (hasPlaceholder(text) || hasPlaceholder(value)) return [];
    const message = subject.field(path) + abbreviate(rest, 400);
    return [
      {
        code: 'server-warning',
        severity: 'warning',
        path,
        message,
        ...adviseMillibytes(path, value),
      },
    ];
  });

function adviseMillibytes(path: FieldPath, value: Json | undefined): Partial<Problem> {
  const [, count] = /^(\d{1,5})m$/.exec(stringOrEmpty(value)) ?? [];
  if (count === undefined || !/memory$|storage$/.test(String(path.at(-1)))) return {};
  return {
    hint: '"m" means thousandths; did you mean "Mi"?',
    changes: [setTo(`${count}Mi`), setTo(`${count}M`)],
  };
}
