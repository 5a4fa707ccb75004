// The filter through which each report of `validate`, `lsp` and `try` passes, and each thrown error.
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import type { KnownSecrets } from './known-secrets.ts';

/** Programs read these fields, which hold a constant or the path of a file. All others are filtered. */
const fixedFields: ReadonlySet<string> = new Set([
  'apiVersion',
  'assumption',
  'base',
  'cause',
  'code',
  'file',
  'files',
  'kind',
  'kubernetesVersion',
  'note',
  'phase',
  'phases',
  'roots',
  'rule',
  'severity',
  'type',
  'unlistedFiles',
  'unrenderedTemplates',
  'unusedValuesFiles',
]);

/** Returns a copy of a report without the values of Secrets. */
export function hideSecrets<Report extends object>(report: Report, secrets: KnownSecrets): Report {
  const hide = (value: unknown): unknown => {
    if (typeof value === 'string') return secrets.redact(value);
    if (Array.isArray(value)) return value.map(hide);
    if (typeof value !== 'object' || value === null) return value;
    const keepsMessage = isDiagnostic(value) && matchesOnlyInWording(value, secrets);
    // A diagnostic's command has only paths, keys and generated values.
    const isKept = (key: string): boolean =>
      fixedFields.has(key) ||
      (key === 'command' && isDiagnostic(value)) ||
      (key === 'message' && keepsMessage);
    const entries = Object.entries(
      isDiagnostic(value) ? withoutRevealingParts(value, secrets) : value,
    );
    return Object.fromEntries(entries.map(([key, it]) => [key, isKept(key) ? it : hide(it)]));
  };
  // Safe because only strings are replaced, and optional fields removed.
  return hide(report) as Report;
}

/** Changes the error itself, so that it keeps its class and its exit code. */
export function hideSecretsInError(error: unknown, secrets: KnownSecrets): unknown {
  if (!(error instanceof Error)) return error;
  for (const key of Object.getOwnPropertyNames(error)) {
    const value: unknown = Reflect.get(error, key);
    if (typeof value === 'string' && !fixedFields.has(key))
      Reflect.set(error, key, secrets.redact(value));
  }
  hideSecretsInError(error.cause, secrets);
  return error;
}

const isDiagnostic = (value: object): value is Diagnostic => 'code' in value && 'message' in value;

/** The messages of these codes repeat their input only in quotes, or as the object or the field. */
const codesWithOwnWording = ['unknown-field', 'wrong-type', 'missing-schema', 'unknown-kind'];
const bareWord = /(?<=^| )[a-z]+(?=$|[ ,;])/g;

/** Whether each value in the message is a word of its fixed wording, as `string` is in "must be a string". */
function matchesOnlyInWording(
  { code, message, object, field }: Diagnostic,
  { redact }: KnownSecrets,
): boolean {
  if (!codesWithOwnWording.includes(code) || object === undefined) return false;
  const input = [/["'].*/s.exec(message)?.[0], field, ...Object.values(object)].join(' ');
  return redact(input) === input && message.replaceAll(bareWord, redact) === redact(message);
}

/** An edited line would no longer fit its columns, and advice may repeat a value in another form. */
function withoutRevealingParts(diagnostic: Diagnostic, secrets: KnownSecrets): Diagnostic {
  const { message, hint, fixes = [], excerpt = [] } = diagnostic;
  const hasValue = (text: string): boolean => secrets.redact(text) !== text;
  const isSafeAdvice = (text: string): boolean =>
    !hasValue(message) && !hasValue(text) && !secrets.resemblesValue(text);
  const safeFixes = fixes.filter(
    ({ title, edits }) => isSafeAdvice(title) && !edits.some(({ text }) => hasValue(text)),
  );
  const lines = excerpt.filter(({ text }) => !hasValue(text));
  return {
    ...diagnostic,
    ...(hint !== undefined && !isSafeAdvice(hint) && { hint: undefined }),
    ...(safeFixes.length < fixes.length && { fixes: safeFixes.length > 0 ? safeFixes : undefined }),
    ...(lines.length < excerpt.length && {
      excerpt: lines.some(({ mark }) => mark) ? lines : undefined,
    }),
  };
}
