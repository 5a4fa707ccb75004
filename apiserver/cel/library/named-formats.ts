// The Kubernetes CEL library of named string formats, such as
// `format.dns1123Label().validate(name)`.
import {
  checkName,
  validateLabelValue,
  validateQualifiedName,
  type NameKind,
} from '../../apimachinery/validation/names.ts';
import { formatCheck } from '../../schema/structural/value-validation/formats.ts';
import { overload, type Library, type CelResult } from '../checker/declarations.ts';
import { abstractType } from '../checker/types.ts';
import { ArrayList } from '../interpreter/collections.ts';
import { OpaqueValue, optionalNone, Optional } from '../interpreter/values.ts';
import { readUrl } from '../../apimachinery/go-url.ts';

type Check = (text: string) => readonly string[];

const nameCheck =
  (kind: NameKind, isPrefix = false): Check =>
  (text) =>
    checkName(text, kind, isPrefix);

const openApiFormat =
  (format: string, message: string): Check =>
  (text) =>
    (formatCheck(format)?.(text) ?? true) ? [] : [message];

const checks: Readonly<Record<string, Check>> = {
  dns1123Label: nameCheck('dns-label'),
  dns1123Subdomain: nameCheck('dns-subdomain'),
  dns1035Label: nameCheck('dns1035-label'),
  dns1123LabelPrefix: nameCheck('dns-label', true),
  dns1123SubdomainPrefix: nameCheck('dns-subdomain', true),
  dns1035LabelPrefix: nameCheck('dns1035-label', true),
  qualifiedName: validateQualifiedName,
  labelValue: validateLabelValue,
  uri: (text) => {
    const parts = readUrl(text);
    return typeof parts === 'string' ? [parts] : [];
  },
  uuid: openApiFormat('uuid', 'does not match the UUID format'),
  byte: openApiFormat('byte', 'invalid base64'),
  date: openApiFormat('date', 'invalid date'),
  datetime: openApiFormat('date-time', 'invalid datetime'),
};

/** The regular expression length that Kubernetes assumes for each format when it computes cost. */
const patternSizes: Readonly<Record<string, number>> = {
  dns1123Label: 30,
  dns1035Label: 30,
  dns1123LabelPrefix: 30,
  dns1035LabelPrefix: 30,
  dns1123Subdomain: 60,
  dns1123SubdomainPrefix: 60,
  qualifiedName: 60,
  labelValue: 40,
  uri: 1103,
  uuid: 70,
  byte: 84,
  date: 71,
  datetime: 71,
};

class NamedFormatValue extends OpaqueValue {
  readonly type = abstractType('kubernetes.NamedFormat');
  readonly name: string;
  constructor(name: string) {
    super();
    this.name = name;
  }

  override get size(): number {
    return patternSizes[this.name] ?? 1;
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof NamedFormatValue && other.name === this.name;
  }
}

const validate = (format: NamedFormatValue, text: string): CelResult => {
  const problems = checks[format.name]?.(text) ?? [];
  return problems.length === 0 ? optionalNone : new Optional(new ArrayList(problems));
};

export const namedFormatLibrary: Library = {
  validate: [
    overload(
      'format-validate',
      'kubernetes.NamedFormat.(string) -> optional_type<list<string>>',
      validate,
    ),
  ],
  'format.named': [
    overload(
      'format-named',
      '(string) -> optional_type<kubernetes.NamedFormat>',
      (formatName: string) =>
        Object.hasOwn(checks, formatName)
          ? new Optional(new NamedFormatValue(formatName))
          : optionalNone,
    ),
  ],
  ...Object.fromEntries(
    Object.keys(checks).map((name) => [
      `format.${name}`,
      [
        overload(
          `format.${name}`,
          '() -> kubernetes.NamedFormat',
          () => new NamedFormatValue(name),
        ),
      ],
    ]),
  ),
};
