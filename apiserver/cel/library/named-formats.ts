// The Kubernetes CEL library of named string formats, such as
// `format.dns1123Label().validate(name)`.
import { checkName, isLabelValue, isQualifiedName, type NameKind } from '../../apimachinery/validation/names.js';
import { formatCheck } from '../../schema/structural/value-validation/formats.js';
import { overload, type Library, type Result } from '../checker/declarations.js';
import { abstract } from '../checker/types.js';
import { Items } from '../interpreter/collections.js';
import { Foreign, none, Optional } from '../interpreter/values.js';
import { readUrl } from '../../apimachinery/go-url.js';

type Check = (text: string) => readonly string[];

const name =
  (kind: NameKind, isPrefix = false): Check =>
  (text) =>
    checkName(text, kind, isPrefix);

const known =
  (format: string, message: string): Check =>
  (text) =>
    (formatCheck(format)?.(text) ?? true) ? [] : [message];

const checks: Readonly<Record<string, Check>> = {
  dns1123Label: name('dns-label'),
  dns1123Subdomain: name('dns-subdomain'),
  dns1035Label: name('dns1035-label'),
  dns1123LabelPrefix: name('dns-label', true),
  dns1123SubdomainPrefix: name('dns-subdomain', true),
  dns1035LabelPrefix: name('dns1035-label', true),
  qualifiedName: isQualifiedName,
  labelValue: isLabelValue,
  uri: (text) => {
    const parts = readUrl(text);
    return typeof parts === 'string' ? [parts] : [];
  },
  uuid: known('uuid', 'does not match the UUID format'),
  byte: known('byte', 'invalid base64'),
  date: known('date', 'invalid date'),
  datetime: known('date-time', 'invalid datetime'),
};

/** The regular expression length that Kubernetes assumes for each format when it computes cost. */
const patternSizes: Readonly<Record<string, number>> = {
  ...{ dns1123Label: 30, dns1035Label: 30, dns1123LabelPrefix: 30, dns1035LabelPrefix: 30 },
  ...{ dns1123Subdomain: 60, dns1123SubdomainPrefix: 60, qualifiedName: 60, labelValue: 40 },
  ...{ uri: 1103, uuid: 70, byte: 84, date: 71, datetime: 71 },
};

class Format extends Foreign {
  readonly type = abstract('kubernetes.NamedFormat');
  readonly name: string;
  constructor(name: string) {
    super();
    this.name = name;
  }

  override get size(): number {
    return patternSizes[this.name] ?? 1;
  }

  equals(other: Foreign): boolean {
    return other instanceof Format && other.name === this.name;
  }
}

const validate = (format: Format, text: string): Result => {
  const problems = checks[format.name]?.(text) ?? [];
  return problems.length === 0 ? none : new Optional(new Items(problems));
};

export const formats: Library = {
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
      (given: string) => (Object.hasOwn(checks, given) ? new Optional(new Format(given)) : none),
    ),
  ],
  ...Object.fromEntries(
    Object.keys(checks).map((each) => [
      `format.${each}`,
      [overload(`format.${each}`, '() -> kubernetes.NamedFormat', () => new Format(each))],
    ]),
  ),
};
