// Content negotiation from the Accept header, modeled on apiserver's negotiation package and
// goautoneg. Clauses are tried in order of q, and the first that can be served wins; if none can,
// the response is 406. For example, a protobuf clause for a custom resource falls through to the
// next clause.
import { notAcceptable } from '../../apimachinery/api-error.ts';
import { protobufMediaType } from '../../schema/protobuf/descriptors.ts';

export type Format = 'json' | 'yaml' | 'protobuf';

/** The kind to which an object or list is converted for the response (the `as` parameter). */
export type Transform = 'Table' | 'PartialObjectMetadata' | 'PartialObjectMetadataList';

export interface MediaChoice {
  readonly format: Format;
  /** Undefined if the object is returned unconverted. */
  readonly as: Transform | undefined;
  /** The meta.k8s.io version of the converted object. */
  readonly version: 'v1' | 'v1beta1';
  readonly pretty: boolean;
}

/**
 * The optional representations of a resource. JSON, YAML and PartialObjectMetadata are always
 * available.
 */
export interface SupportedFormats {
  readonly tables: boolean;
  readonly protobuf: boolean;
}

interface Clause {
  readonly type: string;
  readonly subtype: string;
  readonly q: number;
  readonly parameters: Readonly<Record<string, string>>;
}

const supportedMediaTypes = ['application/json', 'application/yaml', protobufMediaType];
const plainJson: MediaChoice = { format: 'json', as: undefined, version: 'v1', pretty: false };
const maxCachedAcceptBytes = 4096;

/** A small cache suffices, because clients repeat a few Accept headers. */
const maxCachedChoices = 256;

export class Negotiator {
  readonly #choices = new Map<string, MediaChoice | undefined>();

  /** Throws a 406 error if no clause can be served. */
  choose(accept: string | undefined, supported: SupportedFormats): MediaChoice {
    if (accept === undefined || accept === '' || accept === 'application/json') return plainJson;
    const key = `${supported.tables ? 't' : ''}${supported.protobuf ? 'p' : ''} ${accept}`;
    let choice = this.#choices.get(key);
    if (choice === undefined && !this.#choices.has(key)) {
      choice = negotiate(accept, supported);
      if (this.#choices.size >= maxCachedChoices) this.#choices.clear();
      if (accept.length <= maxCachedAcceptBytes) this.#choices.set(key, choice);
    }
    if (choice === undefined) throw notAcceptable(supportedMediaTypes);
    return choice;
  }
}

export function negotiate(
  accept: string,
  supported: SupportedFormats,
  isEligible: (clause: Clause) => boolean = () => true,
): MediaChoice | undefined {
  for (const clause of parseAccept(accept).filter(isEligible)) {
    const format = formatOf(clause);
    const choice = format && toMediaChoice(clause, format, supported);
    if (choice) return choice;
  }
  return undefined;
}

/**
 * Chooses the format of an error, falling back to JSON so that it is always delivered. A Status
 * cannot be converted to a Table or to metadata.
 */
export function negotiateStatus(accept: string | undefined): Format {
  if (accept === undefined || !/yaml|protobuf/i.test(accept)) return 'json';
  return negotiate(accept, { tables: false, protobuf: true }, isPlainClause)?.format ?? 'json';
}

const isPlainClause = ({ parameters: { as, g, v } }: Clause): boolean =>
  as === undefined && g === undefined && v === undefined;

/** Parses an Accept header and sorts it by q, then by specificity, then in the order sent. */
export function parseAccept(accept: string): Clause[] {
  const clauses = accept
    .split(',')
    .map(parseClause)
    .filter((clause) => clause !== undefined);
  const rank = (clause: Clause): number =>
    (clause.type === '*' ? 2 : 0) + (clause.subtype === '*' ? 1 : 0);
  return clauses.sort((a, b) => b.q - a.q || rank(a) - rank(b));
}

function parseClause(raw: string): Clause | undefined {
  const [range = '', ...parameterTexts] = raw.split(';').map((part) => part.trim());
  const [type = '', subtype = ''] = range.toLowerCase().split('/');
  if (type === '') return undefined;
  const parameters: Record<string, string> = {};
  let q = 1;
  for (const part of parameterTexts) {
    const equals = part.indexOf('=');
    const name = (equals < 0 ? part : part.slice(0, equals)).trim().toLowerCase();
    const value =
      equals < 0
        ? ''
        : part
            .slice(equals + 1)
            .trim()
            .replace(/^"(.*)"$/, '$1');
    if (name === 'q') q = Number.isNaN(Number(value)) ? 1 : Number(value);
    else if (name !== '' && name !== '__proto__') parameters[name] = value;
  }
  return { type, subtype: subtype === '' ? '*' : subtype, q, parameters };
}

function formatOf({ type, subtype }: Clause): Format | undefined {
  if (type === '*' || (type === 'application' && subtype === '*')) return 'json';
  if (type !== 'application') return undefined;
  if (subtype === 'json') return 'json';
  if (subtype === 'vnd.kubernetes.protobuf') return 'protobuf';
  return subtype === 'yaml' || subtype === 'x-yaml' ? 'yaml' : undefined;
}

function toMediaChoice(
  clause: Clause,
  format: Format,
  { tables, protobuf }: SupportedFormats,
): MediaChoice | undefined {
  const { as, g, v, pretty, stream } = clause.parameters;
  if (stream !== undefined && stream !== '' && stream !== 'watch') return undefined;
  const base = { format, pretty: pretty === '1' };
  if (as === undefined && g === undefined && v === undefined) {
    if (format === 'protobuf' && !protobuf) return undefined;
    return { ...base, as: undefined, version: 'v1' };
  }
  if (g !== 'meta.k8s.io' || (v !== 'v1' && v !== 'v1beta1')) return undefined;
  switch (as) {
    case 'Table':
      return tables && format !== 'protobuf' ? { ...base, as, version: v } : undefined;
    case 'PartialObjectMetadata':
    case 'PartialObjectMetadataList':
      return { ...base, as, version: v };
    default:
      return undefined;
  }
}
