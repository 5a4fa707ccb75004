// Explains why a manifest could not be read or was rejected, with the diagnostics of `validate`.
// This loads the server's rules, so the client commands import it only after an error.
import type { StatusCause } from '../../apiserver/apimachinery/api-error.ts';
import { parseDocuments } from '../../apiserver/apimachinery/document-stream.ts';
import { JsonSyntaxError, parseJson } from '../../apiserver/apimachinery/json/json.ts';
import { keyPath } from '../../apiserver/apimachinery/json/util.ts';
import {
  stringOrEmpty,
  type Json,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import {
  describeSource,
  type ManifestError,
  type SourceManifest,
} from '../../apiserver/apimachinery/manifest-reader.ts';
import { redactIfSecret } from '../../apiserver/apimachinery/redacted.ts';
import {
  isFieldErrorReason,
  type FieldError,
} from '../../apiserver/apimachinery/validation/field-error.ts';
import { typeOf } from '../../apiserver/schema/compile-type.ts';
import { advisePattern } from '../../apiserver/schema/structural/value-validation/scalars.ts';
import { ServerError } from '../api-client.ts';
import { describeFailure } from '../describe-failure.ts';
import { checkFile } from '../diagnostics/check-file.ts';
import { checkObject, findFieldErrors, type ObjectContext } from '../diagnostics/check-object.ts';
import type { Diagnostic } from '../diagnostics/diagnostic.ts';
import { explainViolation } from '../diagnostics/explain-violation.ts';
import { KindCatalog } from '../diagnostics/kind-catalog.ts';
import { Locator } from '../diagnostics/locator.ts';
import { maxProblems, parentOf, type FieldPath, type Problem } from '../diagnostics/problem.ts';
import { describeDiagnostic } from '../diagnostics/render.ts';
import { selectRootCauses } from '../diagnostics/root-causes.ts';
import { classifyKind } from '../diagnostics/unknown-kind.ts';
import { resolvePath, toViolation } from '../diagnostics/violation.ts';
import { quote, Subject } from '../diagnostics/wording.ts';
import { UnknownKindError } from '../rest-mapper.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { DiagnosedError } from './diagnosed-error.ts';
import { findMergeCauses } from './merge-causes.ts';

// These patterns match the messages of kube-apiserver.
/** The server could not decode the object. It then reports only one mistake, and often no field. */
const decodingError =
  /cannot (?:unmarshal|convert|restore|be handled)|: expected [\w ()]+, got|is invalid: patch: |field not declared|quantities must|illegal base64|unable to parse quantity/;
const unknownField = /unknown field "([^"]+)"|(\.\S+): field not declared/g;
/** The message of a field error: its reason, an optional value, and an optional detail. */
const fieldErrorFormat =
  /^[A-Z][a-z ]+(?:: ("(?:[^"\\]|\\.)*"(?:\.{3})?|[{[].*?(?:[}\]]|\.{3})|null|true|false|-?\d[\d.e+]*)(?=: |$))?(?:: (.*))?$/s;
/** The server adds this notice when other errors block the CEL rules of a CRD. */
const skippedRules = 'some validation rules were not checked';
/** The rejection of a patch quotes the whole patch as a Go map, or the patched object as JSON. */
const quotedPatch = / +"" is invalid: patch: Invalid value: "(?:map\[.*\]|\{.*\})":/s;
/** A server-side apply quotes a value of the wrong type. Of several, this spans the first to the last. */
const quotedValue = /(?<=, got &(?:value\.valueUnstructured\{Value:|\{)).*(?=\})/s;
/** The YAML parser quotes an unknown alias, and a scalar that does not fit its tag. */
const quotedText = /(?<=unknown anchor ')\S*(?=' referenced)|(?<=cannot decode ").*(?=" as )/;

/** Names fields by their whole path, for the one line that has no excerpt. */
class PathSubject extends Subject {
  override field(path: FieldPath): string {
    return (
      keyPath(path.map((key) => (typeof key === 'string' ? this.key(key) : key))) || this.label
    );
  }
}

interface LocatedProblem extends Problem {
  /** Undefined if the object is in no file. */
  readonly diagnostic: Diagnostic | undefined;
}

let sharedCatalog: KindCatalog | undefined;

/**
 * The message has the position, the server's own words, and then what they leave out.
 * @param live The object that the server merged the manifest into, if any.
 */
export function describeManifestError(
  error: unknown,
  manifest: SourceManifest,
  live?: KubeObject,
): DiagnosedError {
  const { object, origin } = manifest;
  const causes = causesOf(error);
  const mergeCauses = live
    ? findMergeCauses(causes, { manifest: object, live }, createContext(object))
    : [];
  const ownCauses = causes.filter((cause) => !mergeCauses.includes(cause));
  const locator = origin && new Locator(origin.file, origin.parsed);
  const secrecy = locator ?? { holdsSecret: object.kind === 'Secret' };
  const diagnose = (subject: Subject): LocatedProblem[] =>
    findProblems(error, ownCauses, subject, object)
      .map((problem) => ({
        ...problem,
        diagnostic: locator?.atField(problem, { object, path: origin?.path ?? [] }),
      }))
      .sort((a, b) => (a.diagnostic?.range?.line ?? 0) - (b.diagnostic?.range?.line ?? 0));
  const problems = diagnose(new PathSubject(object, secrecy));
  const reason = describeFailure(error)
    .line.replace(quotedPatch, '')
    .replace(quotedValue, (value) => redactIfSecret(object, () => value));
  const line = findNamedProblem(problems, reason)?.diagnostic?.range?.line;
  const source =
    origin === undefined || line === undefined
      ? manifest.source
      : describeSource(origin.file, { document: origin.document, line });
  const diagnostics = diagnose(new Subject(object, secrecy)).flatMap(
    ({ diagnostic }) => diagnostic ?? [],
  );
  const notes = summarize(problems, describeFailure(error).line) + describeMergeCauses(mergeCauses);
  return new DiagnosedError(`${source}: ${reason}${printable(notes)}`, diagnostics, {
    cause: error,
    line: line ?? origin?.line,
  });
}

/** Returns the problem that the server's message starts with, whose line precedes that message. */
function findNamedProblem(
  problems: readonly LocatedProblem[],
  reason: string,
): LocatedProblem | undefined {
  const offsetOf = ({ path }: Problem): number => reason.indexOf(keyPath(path));
  const [named] = problems
    .filter((it) => offsetOf(it) >= 0)
    .sort((a, b) => offsetOf(a) - offsetOf(b));
  // The errors of Go's decoder have no whole path.
  const code = /quantit|base64|parsing time/.test(reason) ? 'invalid-value' : 'wrong-type';
  return (
    named ?? problems.find((it) => it.isUndecodable === true && it.code === code) ?? problems[0]
  );
}

/** Returns what the problems add to the server's `reason`. Each part starts with a semicolon. */
function summarize(problems: readonly LocatedProblem[], reason: string): string {
  const describe = ({ code, message, hint }: Problem): string => {
    if (hint === undefined) return message;
    return code === 'wrong-type' && /^(?:put|remove|start|write) /.test(hint)
      ? `${message}, so ${hint}`
      : `${message}; ${hint}`;
  };
  const [only, ...others] = problems;
  if (only === undefined) return '';
  if (others.length > 0) {
    const lineOf = ({ diagnostic }: LocatedProblem): string =>
      diagnostic?.range === undefined ? '' : `line ${diagnostic.range.line}: `;
    return problems.map((problem) => `; ${lineOf(problem)}${describe(problem)}`).join('');
  }
  if (decodingError.test(reason) && only.code !== 'unknown-field') return `; ${describe(only)}`;
  return only.hint === undefined || reason.includes(only.hint) ? '' : `; ${only.hint}`;
}

function createContext({ apiVersion, kind }: KubeObject) {
  sharedCatalog ??= new KindCatalog();
  // An apply may leave out the fields that the stored object has.
  return {
    catalog: sharedCatalog,
    resource: sharedCatalog.find(apiVersion, kind) ?? sharedCatalog.schemaless,
    completeness: 'partial',
    placeholders: [],
    isLiteral: true,
  } as const;
}

const causesOf = (error: unknown): readonly StatusCause[] =>
  error instanceof ServerError && error.code === 422 ? (error.status?.details?.causes ?? []) : [];

function describeMergeCauses(causes: readonly StatusCause[]): string {
  if (causes.length === 0) return '';
  const fields = [...new Set(causes.map(({ field }) => field))].join(', ');
  return `; ${fields}: invalid only after the merge with the live object, which has values that the manifest omits; remove them with edit, or use replace -f`;
}

/** @param causes The causes of the error that the manifest is responsible for. */
function findProblems(
  error: unknown,
  causes: readonly StatusCause[],
  subject: Subject,
  object: KubeObject,
): Problem[] {
  const context = createContext(object);
  if (error instanceof UnknownKindError) {
    // The server may have other kinds than the catalog, so its own answer is the message.
    const unknown = classifyKind(object.apiVersion, object.kind, context.catalog);
    return 'problem' in unknown
      ? [{ code: 'unknown-kind', path: unknown.problem.path, message: error.message }]
      : [];
  }
  if (!(error instanceof ServerError)) return [];
  const { kind, name } = error.status?.details ?? {};
  if (error.code === 404 && kind === 'namespaces' && name === object.metadata.namespace)
    return [{ code: 'missing-reference', path: ['metadata', 'namespace'], message: error.message }];
  if (!decodingError.test(error.message))
    return explainCauses(causes.slice(0, maxProblems), subject, context);
  const found = checkObject(subject, context).filter(({ severity }) => severity !== 'warning');
  // Only the server knows the fields of a custom resource, or of another release.
  for (const [, strict, declared = strict] of error.message.matchAll(unknownField)) {
    const path = resolvePath(declared ?? '', object);
    const message = `unknown field ${quote(subject.key(String(path.at(-1))))} in ${subject.field(parentOf(path))}`;
    if (!found.some((it) => keyPath(it.path) === keyPath(path)))
      found.push({ code: 'unknown-field', path, isAtKey: true, message });
  }
  return found;
}

function explainCauses(
  causes: readonly StatusCause[],
  subject: Subject,
  context: ObjectContext,
): Problem[] {
  const { object } = subject;
  const type = typeOf(context.resource.schema, context.catalog.types);
  const known = causes.length === 0 ? [] : findFieldErrors(object, context);
  const violations = causes
    .flatMap((cause) => toFieldError(cause, known) ?? [])
    .map((error) => toViolation(error, object, type));
  return selectRootCauses(violations, {
    object,
    type,
    unknownValues: [],
    completeness: 'complete',
    isLiteral: true,
  }).map((cause) => explainViolation(cause, object, subject));
}

/**
 * A response has only the text of an error. If frontdesk's own rules find the same error, that one
 * has the hints. The rest, such as the errors of an update or a custom resource, are parsed.
 */
function toFieldError(
  { reason = '', field = '', message }: StatusCause,
  known: readonly FieldError[],
): FieldError | undefined {
  if (field === '' || !isFieldErrorReason(reason) || message.includes(skippedRules))
    return undefined;
  const [, quoted, detail = ''] = fieldErrorFormat.exec(message) ?? ['', undefined, message];
  const value = quoted === undefined ? undefined : parseQuoted(quoted);
  const alike = known.filter((error) => error.field === field && error.reason === reason);
  // Releases differ in the wording of some details.
  const same =
    alike.find((error) => error.message === message) ??
    alike.find((error) => error.predicate !== undefined && error.value === value);
  return same ?? { reason, field, value, detail, message, ...parseDetail(field, value, detail) };
}

/** Returns the text itself if it is truncated, or is in Go's syntax and not in JSON's. */
function parseQuoted(text: string): Json {
  try {
    return parseJson(text);
  } catch (error) {
    if (error instanceof JsonSyntaxError) return text;
    throw error;
  }
}

function parseDetail(field: string, value: Json | undefined, detail: string): Partial<FieldError> {
  if (detail.startsWith('supported values: '))
    return { supported: (detail.match(/"(?:[^"\\]|\\.)*"/g) ?? []).map(parseQuoted) };
  if (detail === 'field is immutable') return { predicate: 'cannot be changed' };
  // An error of anyOf, oneOf, allOf or not has its field only in the message.
  const [, junctorField, junctor] = /^"(.*?)" (must (?:not )?validate .*)/.exec(detail) ?? [];
  if (junctorField !== undefined && junctor !== undefined)
    return { manifestField: junctorField, origin: 'summary', predicate: junctor };
  const [, expected] = /^\S* in body (?:should|must) (.*)/s.exec(detail) ?? [];
  if (expected === undefined) return {};
  const [, pattern] = /^match '(.*)'$/s.exec(expected) ?? [];
  const advice = pattern === undefined ? {} : advisePattern(pattern, stringOrEmpty(value));
  return { manifestField: field, predicate: `must ${expected}`, ...advice };
}

/** Takes the reader's error for a file, whose line is where the parser has noticed a mistake. */
export function describeReadError(error: ManifestError, file: string, text: string): ManifestError {
  const diagnostics = checkFile(file, text, new KindCatalog()).diagnostics.filter(
    ({ code, severity }) => severity === 'error' && (code === 'syntax' || code === 'not-an-object'),
  );
  const [first] = diagnostics;
  if (first?.range === undefined) return error;
  const documents = [...parseDocuments(text)].filter(
    (it) => it.value !== null || it.error !== undefined,
  );
  const index = documents.findIndex((it) => it.error !== undefined);
  // A syntax error has no excerpt if its document may hold a Secret.
  const mask = (words: string): string =>
    first.excerpt === undefined ? words.replace(quotedText, '***') : words;
  const reason = documents[index]?.error?.reason;
  const { line } = first.range;
  const { cause } = error;
  // The parser's message stays if there is no hint, or if it has the right line of a Secret.
  const addsNothing =
    first.hint === undefined || (first.excerpt === undefined && line === error.line);
  if (addsNothing)
    return new DiagnosedError(mask(error.message), diagnostics, { cause, line: error.line });
  const message =
    reason === undefined || first.code !== 'syntax'
      ? `${error.message}; ${describeDiagnostic(first)}`
      : `${describeSource(file, { document: index + 1, line })}: ${reason}; ${describeDiagnostic(first)}`;
  return new DiagnosedError(mask(message), diagnostics, { cause, line });
}
