// Parses and validates the `issuer` of a JWT authenticator: its URLs, CA bundle and audiences.
import { getString, getStrings } from '../../../apimachinery/field-accessors.ts';
import {
  invalid,
  required,
  type FieldError,
} from '../../../apimachinery/validation/field-error.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { pemBlocks } from '../../../apimachinery/pem.ts';
import { isCertificate } from '../../../kinds/validation/certificate-data.ts';
import { DuplicateChecker } from './duplicate-checker.ts';

export interface IssuerConfig {
  readonly url: string;
  /** If empty, the well-known path under `url` is used. */
  readonly discoveryUrl: string;
  /**
   * The PEM CA bundle that verifies the issuer's servers. If undefined, the system's root CAs are
   * used.
   */
  readonly caBundle: string | undefined;
  /** A token must have at least one of these audiences. */
  readonly audiences: readonly string[];
}

interface IssuerContext {
  readonly issuer: JsonObject | undefined;
  /** The cluster's ServiceAccount issuers, which an external issuer must not overlap with. */
  readonly ownIssuers: readonly string[];
}

type Predicate = (value: string, context: IssuerContext) => boolean;
type FieldCheck = readonly [
  isInvalid: Predicate,
  message: string | ((value: string, context: IssuerContext) => string),
];

const isHttps = (url: string): boolean => /^https:/i.test(url);
const isUnparsable = (url: string): boolean => isHttps(url) && !URL.canParse(url);

/** Forbids a URL component. The check is skipped for a URL that does not parse. */
const forbidUrlComponent = (pattern: RegExp, component: string): FieldCheck => [
  (url) => !isUnparsable(url) && pattern.test(url),
  `URL must not contain ${component}`,
];

const urlChecks: readonly FieldCheck[] = [
  [(url) => !isHttps(url), 'URL scheme must be https'],
  [isUnparsable, (url) => `parse ${JSON.stringify(url)}: invalid URL`],
  forbidUrlComponent(/^[^/?#]*\/\/[^/?#]*@/, 'a username or password'),
  forbidUrlComponent(/^[^?#]*\?[^#]/, 'a query'),
  forbidUrlComponent(/#./, 'a fragment'),
];

const trimTrailingSlashes = (url: string): string => url.replace(/\/+$/, '');

const certificates = (pem: string): readonly string[] =>
  [...pemBlocks(pem)].filter(({ label }) => label === 'CERTIFICATE').map((block) => block.text);

const egressTypes = ['controlplane', 'cluster'];

/** The checks for each field, in reporting order. Empty values are not checked. */
const fieldChecks = {
  url: [
    [
      (url, { ownIssuers }) => ownIssuers.includes(url),
      (_url, { ownIssuers }) =>
        `URL must not overlap with disallowed issuers: [${[...ownIssuers].sort().join(' ')}]`,
    ],
    ...urlChecks,
  ],
  discoveryURL: [
    [
      (url, { issuer }) =>
        trimTrailingSlashes(url) === trimTrailingSlashes(getString(issuer, 'url')),
      'discoveryURL must be different from URL',
    ],
    ...urlChecks,
  ],
  certificateAuthority: [
    [
      (pem) => certificates(pem).length === 0,
      'data does not contain any valid RSA or ECDSA certificates',
    ],
    [(pem) => !certificates(pem).every(isCertificate), 'x509: malformed certificate'],
  ],
  // Egress selectors are not supported, so every value is rejected. Only the message differs.
  egressSelectorType: [
    [
      (type) => egressTypes.includes(type),
      (type) => `oidc: egress lookup required with egress selector type ${JSON.stringify(type)}`,
    ],
    [
      (type) => !egressTypes.includes(type),
      'egress selector must be either controlplane or cluster',
    ],
  ],
} satisfies Readonly<Record<string, readonly FieldCheck[]>>;

/** Parses the issuer and appends validation errors to `errors`. */
export function parseIssuerConfig(
  context: IssuerContext,
  field: string,
  errors: FieldError[],
): IssuerConfig {
  const { issuer } = context;
  const read = (name: keyof typeof fieldChecks): string => {
    const value = getString(issuer, name);
    if (value === '') return value;
    const displayValue = name === 'certificateAuthority' ? '<omitted>' : value;
    for (const [isInvalid, message] of fieldChecks[name]) {
      if (!isInvalid(value, context)) continue;
      const detail = typeof message === 'string' ? message : message(value, context);
      errors.push(invalid(`${field}.${name}`, displayValue, detail));
    }
    return value;
  };
  if (getString(issuer, 'url') === '') errors.push(required(`${field}.url`));
  const config = {
    url: read('url'),
    discoveryUrl: read('discoveryURL'),
    audiences: parseAudiences(issuer, field, errors),
    caBundle: read('certificateAuthority') || undefined,
  };
  // The field is only validated.
  read('egressSelectorType');
  return config;
}

function parseAudiences(
  issuer: JsonObject | undefined,
  field: string,
  errors: FieldError[],
): readonly string[] {
  const audiences = getStrings(issuer, 'audiences');
  const fieldPath = `${field}.audiences`;
  if (audiences.length === 0) {
    errors.push(required(fieldPath, `at least one ${fieldPath} is required`));
    return audiences;
  }
  const duplicates = new DuplicateChecker(errors);
  for (const [index, audience] of audiences.entries()) {
    if (audience === '') errors.push(required(`${fieldPath}[${index}]`));
    duplicates.isNew(audience, `${fieldPath}[${index}]`);
  }
  const policy = getString(issuer, 'audienceMatchPolicy');
  const [allowed, message] =
    audiences.length === 1
      ? [['', 'MatchAny'], 'must be empty or MatchAny for single audience']
      : [['MatchAny'], 'must be MatchAny for multiple audiences'];
  if (!allowed.includes(policy))
    errors.push(invalid(`${field}.audienceMatchPolicy`, policy, `audienceMatchPolicy ${message}`));
  return audiences;
}
