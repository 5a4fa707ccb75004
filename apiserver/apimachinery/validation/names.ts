// Validators for names, keys and values, with the published messages of apimachinery's
// util/validation. Each returns a list of error messages, which is empty for valid input.
import type { ErrorNotes } from './field-error.ts';

export interface NameCheck {
  (value: string): readonly string[];
  /** Explains an invalid value in plainer words than the regular expression in the message. */
  advise?: (value: string) => ErrorNotes | undefined;
}

const letterOrDigitAtEnds = 'and start and end with a letter or digit';
const lengthAdvice = ({ length }: string): ErrorNotes => ({ hint: `it has ${length}` });

/** Suggests `my-app` for `My_App`. */
function adviseDnsName(value: string, max: number, characters: string, ends: string): ErrorNotes {
  if (value.length > max) return lengthAdvice(value);
  const predicate = 'is not a valid name';
  const guess = value.toLowerCase().replaceAll(/[_ ]+/g, '-').replace(/^-|-$/g, '');
  const hint = `use lowercase letters, ${characters}`;
  return /^[a-z][a-z\d-]{0,61}[a-z\d]$/.test(guess)
    ? { predicate, hint: `${hint}, as in "${guess}"`, corrections: [guess] }
    : { predicate, hint: `${hint}, ${ends}` };
}

/** Suggests `fast-ssd` for `fast ssd`. */
const withoutSpaces = (value: string): string[] =>
  value.includes(' ') ? [value.trim().replaceAll(/ +/g, '-')] : [];

/** Upstream always counts bytes, but only the messages for label keys and values say so. */
type Unit = 'characters' | 'bytes';
const tooLongFor = (max: number, unit: Unit): string => `must be no more than ${max} ${unit}`;
const empty = 'must be non-empty';

/** Formats `examples` as Go does, with two spaces before "or". */
function patternMessage(message: string, pattern: string, ...examples: string[]): string {
  const quoted = examples.map((example) => `'${example}', `).join(' or ');
  return examples.length === 0
    ? `${message} (regex used for validation is '${pattern}')`
    : `${message} (e.g. ${quoted}regex used for validation is '${pattern}')`;
}

interface NameFormat {
  readonly expression: RegExp;
  readonly message: string;
}

function nameFormat(message: string, pattern: string, ...examples: string[]): NameFormat {
  return {
    expression: new RegExp(`^(?:${pattern})$`),
    message: patternMessage(message, pattern, ...examples),
  };
}

function checkFormat(
  value: string,
  { expression, message }: NameFormat,
  max = Infinity,
  unit: Unit = 'characters',
): string[] {
  const errors: string[] = [];
  if (value.length > max) errors.push(tooLongFor(max, unit));
  if (!expression.test(value)) errors.push(message);
  return errors;
}

const label = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
const subdomain = `${label}(\\.${label})*`;
const labelShape = nameFormat(
  "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character",
  label,
  'my-name',
  '123-abc',
);
const subdomainShape = nameFormat(
  "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character",
  subdomain,
  'example.com',
);
const underscoreLabel = '_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?';
const underscoreSubdomainShape = nameFormat(
  "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '_', '-' or '.', and must start and end with an alphanumeric character",
  `${underscoreLabel}(\\.${underscoreLabel})*`,
  'example.com',
);
const label1035Shape = nameFormat(
  "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character",
  '[a-z]([-a-z0-9]*[a-z0-9])?',
  'my-name',
  'abc-123',
);
const conditionReasonShape = nameFormat(
  "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_'",
  '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?',
  'my_name',
  'MY_NAME',
  'MyName',
  'ReasonA,ReasonB',
  'ReasonA:ReasonB',
);
const wildcardShape = nameFormat(
  "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character",
  `\\*\\.${subdomain}`,
  '*.example.com',
);

/** Gives a specific message for a value that is a valid subdomain but not a valid label. */
const dottedShape: NameFormat = {
  expression: labelShape.expression,
  message: 'must not contain dots',
};
const labelShapeFor = (value: string): NameFormat =>
  value.includes('.') && subdomainShape.expression.test(value) ? dottedShape : labelShape;

export const validateDns1123Label: NameCheck = (value) =>
  checkFormat(value, labelShapeFor(value), 63);
validateDns1123Label.advise = (value) =>
  value.length <= 63 && subdomainShape.expression.test(value)
    ? { corrections: [value.replaceAll('.', '-')] }
    : adviseDnsName(value, 63, 'digits and "-"', letterOrDigitAtEnds);

/** A label as declarative validation words it (the format `k8s-short-name`). */
export const validateShortName: NameCheck = (value) =>
  checkFormat(value, labelShapeFor(value), 63, 'bytes');
validateShortName.advise = validateDns1123Label.advise;

export const validateDns1123Subdomain: NameCheck = (value) =>
  checkFormat(value, subdomainShape, 253);
export const adviseSubdomain = (value: string): ErrorNotes =>
  adviseDnsName(value, 253, 'digits, "-" and "."', letterOrDigitAtEnds);
validateDns1123Subdomain.advise = adviseSubdomain;

/** A subdomain as declarative validation words it (the format `k8s-long-name`). */
export const validateLongName: NameCheck = (value) =>
  checkFormat(value, subdomainShape, 253, 'bytes');
validateLongName.advise = adviseSubdomain;

const caselessSubdomainShape = nameFormat(
  "an RFC 1123 subdomain must consist of alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character",
  subdomain,
  'Example.com',
);

/** The format `k8s-long-name-caseless`. */
export const validateCaselessLongName: NameCheck = (value) =>
  checkFormat(value.toLowerCase(), caselessSubdomainShape, 253, 'bytes');
validateCaselessLongName.advise = adviseSubdomain;

/** For DNS search paths and the like, where `_` is tolerated. */
export const validateDns1123SubdomainWithUnderscore: NameCheck = (value) =>
  checkFormat(value, underscoreSubdomainShape, 253);
validateDns1123SubdomainWithUnderscore.advise = adviseSubdomain;

export const validateDns1035Label: NameCheck = (value) => checkFormat(value, label1035Shape, 63);
validateDns1035Label.advise = (value) =>
  adviseDnsName(value, 63, 'digits and "-"', 'start with a letter, and end with a letter or digit');

/** A kind may have capitals, and is otherwise a DNS-1035 label. */
export const adviseKind = (): ErrorNotes => ({
  predicate: 'is not a valid kind',
  hint: 'use up to 63 letters and digits, and start with a letter',
});

export const validateConditionReason: NameCheck = (value) =>
  checkFormat(value, conditionReasonShape);
export const validateWildcardDns1123Subdomain: NameCheck = (value) =>
  checkFormat(value, wildcardShape, 253);

const qualifiedPart = '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]';
const qualifiedShape = nameFormat(
  "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character",
  qualifiedPart,
  'MyName',
  'my.name',
  '123-abc',
);

const tooManySlashesFor = (subject: string): string =>
  `${subject} ${qualifiedShape.message} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')`;
const tooManySlashes = tooManySlashesFor('a valid label key');

/** Maps each message that Kubernetes 1.35 reworded to its earlier text. */
export const earlierLabelMessages: ReadonlyMap<string, string> = new Map([
  [tooManySlashes, tooManySlashesFor('a qualified name')],
  [tooLongFor(63, 'bytes'), tooLongFor(63, 'characters')],
  [tooLongFor(253, 'bytes'), tooLongFor(253, 'characters')],
]);

/** A label key, annotation key, finalizer or resource name: `name` or `dns.prefix/name`. */
export const validateQualifiedName: NameCheck = (value) => {
  if (isValidQualifiedName(value)) return [];
  const errors: string[] = [];
  const parts = value.split('/');
  if (parts.length > 2) return [tooManySlashes];
  const [prefix, name = ''] = parts.length === 2 ? parts : [undefined, value];
  if (prefix === '') errors.push(`prefix part ${empty}`);
  else if (prefix !== undefined)
    errors.push(
      ...checkFormat(prefix, subdomainShape, 253, 'bytes').map(
        (message) => `prefix part ${message}`,
      ),
    );
  if (name === '') errors.push(`name part ${empty}`);
  else if (name.length > 63) errors.push(`name part ${tooLongFor(63, 'bytes')}`);
  if (!qualifiedShape.expression.test(name)) errors.push(`name part ${qualifiedShape.message}`);
  return errors;
};
validateQualifiedName.advise = (value) => {
  const [name = '', prefix, ...others] = value.split('/').reverse();
  const predicate = 'is not a valid name';
  if (others.length === 0 && prefix !== undefined && validateDns1123Subdomain(prefix).length > 0)
    return {
      predicate,
      hint: 'the part before "/" must be a lowercase domain name',
      corrections: [`${prefix.toLowerCase()}/${name}`],
    };
  if (name === '' || name.length > 63) return undefined;
  return {
    predicate,
    hint: `after an optional "example.com/", use letters, digits, "-", "_" and ".", ${letterOrDigitAtEnds}`,
    corrections: withoutSpaces(value),
  };
};

/** A fast path: nearly all names are valid, and one object may have many. */
function isValidQualifiedName(value: string): boolean {
  const slash = value.indexOf('/');
  const name = slash < 0 ? value : value.slice(slash + 1);
  if (name.length > 63 || !qualifiedShape.expression.test(name)) return false;
  return slash < 0 || (slash <= 253 && subdomainShape.expression.test(value.slice(0, slash)));
}

const labelValueShape = nameFormat(
  "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character",
  `(${qualifiedPart})?`,
  'MyValue',
  'my_value',
  '12345',
);
export const validateLabelValue: NameCheck = (value) =>
  checkFormat(value, labelValueShape, 63, 'bytes');
validateLabelValue.advise = (value) =>
  value.length > 63
    ? lengthAdvice(value)
    : {
        predicate: 'is not a valid label value',
        hint: `use letters, digits, "-", "_" and ".", ${letterOrDigitAtEnds}`,
        corrections: withoutSpaces(value),
      };

/** A name that is one segment of a URL path. */
export function validatePathSegment(value: string): readonly string[] {
  if (value === '.' || value === '..') return [`may not be '${value}'`];
  return validatePathSegmentPrefix(value);
}
export const validatePathSegmentPrefix: NameCheck = (value) =>
  ['/', '%'].filter((part) => value.includes(part)).map((part) => `may not contain '${part}'`);

/** An IANA service name, as container and service ports carry. */
export function validatePortName(value: string): string[] {
  const errors: string[] = [];
  if (value.length > 15) errors.push(tooLongFor(15, 'characters'));
  if (!/^[-a-z0-9]+$/.test(value))
    errors.push('must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)');
  if (!/[a-z]/.test(value)) errors.push('must contain at least one letter (a-z)');
  if (value.includes('--')) errors.push('must not contain consecutive hyphens');
  if (value.startsWith('-') || value.endsWith('-'))
    errors.push('must not begin or end with a hyphen');
  return errors;
}

const configKeyShape = nameFormat(
  "a valid config key must consist of alphanumeric characters, '-', '_' or '.'",
  '[-._a-zA-Z0-9]+',
  'key.name',
  'KEY_NAME',
  'key-name',
);
export const validateConfigMapKey: NameCheck = (value) => [
  ...checkFormat(value, configKeyShape, 253),
  ...dotSegmentErrors(value),
];
validateConfigMapKey.advise = (value) =>
  configKeyShape.expression.test(value)
    ? undefined
    : { predicate: 'is not a valid key', hint: 'use letters, digits, "-", "_" and "."' };

/** Validates an environment variable name by the relaxed rules of Kubernetes 1.34. */
export function validateEnvVarName(value: string): string[] {
  const errors: string[] = [];
  if (value === '') errors.push(`environment variable name ${empty}`);
  if (!/^[ -<>-~]*$/.test(value)) {
    errors.push(
      "a valid environment variable name must consist only of printable ASCII characters other than '='",
    );
  }
  return errors;
}

function dotSegmentErrors(value: string): string[] {
  if (value === '.') return [`must not be '.'`];
  if (value === '..') return [`must not be '..'`];
  return value.startsWith('..') ? [`must not start with '..'`] : [];
}

const cIdentifierShape = nameFormat(
  "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_'",
  '[A-Za-z_][A-Za-z0-9_]*',
  'my_name',
  'MY_NAME',
  'MyName',
);
export const validateCIdentifier: NameCheck = (value) => checkFormat(value, cIdentifierShape);
validateCIdentifier.advise = () => ({
  predicate: 'is not a valid name',
  hint: 'use letters, digits and "_", and do not start with a digit',
});

const headerShape = nameFormat(
  "a valid HTTP header must consist of alphanumeric characters or '-'",
  '[-A-Za-z0-9]+',
  'X-Header-Name',
);
export const validateHttpHeaderName: NameCheck = (value) => checkFormat(value, headerShape);
validateHttpHeaderName.advise = () => ({
  predicate: 'is not a valid header name',
  hint: 'use letters, digits and "-"',
});

const percentShape = nameFormat(
  "a valid percent string must be a numeric string followed by an ending '%'",
  '[0-9]+%',
  '1%',
  '93%',
);
export const validatePercent: NameCheck = (value) => checkFormat(value, percentShape);
validatePercent.advise = (value) => ({
  predicate: 'is not a valid percentage',
  hint: 'write a percentage such as 25%, or a number without quotes',
  corrections: /^\d{1,9}$/.test(value) ? [Number(value), `${value}%`] : [],
});

/** `example.com/path`: a DNS subdomain, a slash, a URL path. */
export function validateDomainPrefixedPath(value: string): readonly string[] {
  if (value === '') return [empty];
  const slash = value.indexOf('/');
  if (slash < 0 || slash === value.length - 1 || slash === 0)
    return ['must be a domain-prefixed path (such as "acme.io/foo")'];
  const errors = [...validateDns1123Subdomain(value.slice(0, slash))];
  if (!httpPath.test(value.slice(slash + 1)))
    errors.push(patternMessage('Invalid path', "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+"));
  return errors;
}
const httpPath = /^[A-Za-z0-9/\-._~%!$&'()*+,;=:]+$/;

/** A URL path in a rule: absolute, without `//`, `/./`, `/../` and their escapes. */
export function validateHttpPath(value: string): string[] {
  if (!value.startsWith('/')) return ['must be an absolute path'];
  const errors: string[] = [];
  for (const part of ['//', '/./', '/../', '%2f', '%2F'])
    if (value.includes(part)) errors.push(`must not contain '${part}'`);
  for (const ending of ['/..', '/.'])
    if (value.endsWith(ending)) errors.push(`cannot end with '${ending}'`);
  return errors;
}

export type NameKind =
  | 'dns-subdomain'
  | 'long-name'
  | 'dns-label'
  | 'dns1035-label'
  | 'path-segment';

const nameKinds: Readonly<Record<NameKind, NameCheck>> = {
  'dns-subdomain': validateDns1123Subdomain,
  'long-name': validateLongName,
  'dns-label': validateDns1123Label,
  'dns1035-label': validateDns1035Label,
  'path-segment': validatePathSegment,
};

export const adviseName = (value: string, kind: NameKind): ErrorNotes | undefined =>
  nameKinds[kind].advise?.(value);

/** Checks an object's name, or a generateName (`isPrefix`), which may end in a dash. */
export function checkName(value: string, kind: NameKind, isPrefix = false): readonly string[] {
  if (!isPrefix) return nameKinds[kind](value);
  // Declarative validation checks only the name that is generated from a prefix.
  if (kind === 'path-segment' || kind === 'long-name') return validatePathSegmentPrefix(value);
  // A suffix will follow the dash. As in upstream, one letter replaces the last two characters.
  const masked = value.length > 1 && value.endsWith('-') ? `${value.slice(0, -2)}a` : value;
  return nameKinds[kind](masked);
}
